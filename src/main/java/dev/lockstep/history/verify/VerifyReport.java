package dev.lockstep.history.verify;

import java.util.List;

/// The result of comparing all nodes.
///
/// @param same whether every node answered, all catalogs are equal, and every folder matches its catalog
/// @param trees the state of every node that answered
/// @param unreached the nodes that did not answer, each with the reason
/// @param deep the result of reading all files on every node; empty if that was not requested
public record VerifyReport(boolean same, List<TreeState> trees, List<String> unreached, List<DeepState> deep) {
    public VerifyReport {
        trees = List.copyOf(trees);
        unreached = List.copyOf(unreached);
        deep = List.copyOf(deep);
    }
}

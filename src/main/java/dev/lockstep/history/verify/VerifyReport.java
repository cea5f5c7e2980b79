package dev.lockstep.history.verify;

import java.util.List;

/// The result of comparing all nodes.
///
/// @param same whether every node answered, all catalogs are equal, and every folder matches its catalog
/// @param inconclusive whether `same` is false only because some nodes or files could not be compared
/// @param trees the state of every node that answered
/// @param unreached the nodes that did not answer, each with the reason
/// @param deep the result of reading all files on every node; empty if that was not requested
public record VerifyReport(
        boolean same, boolean inconclusive, List<TreeState> trees, List<String> unreached, List<DeepState> deep) {
    public VerifyReport {
        trees = List.copyOf(trees);
        unreached = List.copyOf(unreached);
        deep = List.copyOf(deep);
    }

    static VerifyReport of(List<TreeState> trees, List<String> unreached) {
        String digest = trees.getFirst().catalogDigest();
        boolean isSame = unreached.isEmpty()
                && trees.stream()
                        .allMatch(tree -> tree.differences().isEmpty()
                                && tree.catalogDigest().equals(digest)
                                && tree.folderDigest().equals(digest));
        boolean isDifferent = trees.stream().anyMatch(tree -> differs(tree, trees));
        return new VerifyReport(isSame, !isSame && !isDifferent, trees, unreached, List.of());
    }

    /// Catalogs can be compared only at the same log index.
    private static boolean differs(TreeState tree, List<TreeState> all) {
        return !tree.uncompared().containsAll(tree.differences())
                || all.stream()
                        .anyMatch(other -> other.index() == tree.index()
                                && !other.catalogDigest().equals(tree.catalogDigest()));
    }
}

package dev.lockstep.node;

import dev.lockstep.model.Bytes;
import dev.lockstep.verify.Barrier;
import dev.lockstep.verify.CatalogComparison;
import dev.lockstep.verify.DeepVerify;
import dev.lockstep.verify.FolderComparison;
import dev.lockstep.verify.Gathering;
import java.io.IOException;

/// The ways to wait for the folders of all nodes, and to compare them.
public record Checks(
        Barrier barrier,
        FolderComparison folders,
        DeepVerify deepVerify,
        CatalogComparison comparison,
        EditTrace trace,
        HolderSurvey holders) {
    static final String PREFIX = "verify.";

    /// Answers a call of another node whose method begins with [#PREFIX].
    Bytes serve(String method, Bytes request) throws IOException {
        try {
            return switch (method) {
                case Barrier.PLACED -> barrier.placed(request);
                case Gathering.COMMITTED -> barrier.gathering().committed(request);
                case DeepVerify.DEEP -> deepVerify.serve(request);
                case CatalogComparison.DIGESTS -> comparison.encode();
                case EditTrace.TRACE -> trace.answer(request);
                case FolderComparison.TREE -> folders.tree(request);
                default -> throw new IOException("no such call: " + method);
            };
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IOException("stopping", interrupted);
        }
    }
}

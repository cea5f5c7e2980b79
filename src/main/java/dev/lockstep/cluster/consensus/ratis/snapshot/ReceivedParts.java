package dev.lockstep.cluster.consensus.ratis.snapshot;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.FileUtils;

/// The parts of snapshots that have not arrived completely. Ratis 3.3.0 writes each transfer into a directory of its
/// own, and never removes that of a transfer that has failed.
public final class ReceivedParts {
    private ReceivedParts() {}

    /// @param current the id of the transfer that is under way; empty for none
    public static void removeAllBut(RaftStorage storage, String current) throws IOException {
        File directory = storage.getStorageDir().getTmpDir();
        if (!directory.isDirectory()) {
            return;
        }
        try (Stream<Path> transfers = Files.list(directory.toPath())) {
            for (Path transfer : transfers.toList()) {
                if (!transfer.endsWith("snapshot-" + current)) {
                    FileUtils.deleteFully(transfer);
                }
            }
        }
    }
}

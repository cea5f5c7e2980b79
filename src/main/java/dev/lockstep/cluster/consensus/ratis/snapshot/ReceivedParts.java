package dev.lockstep.cluster.consensus.ratis.snapshot;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.FileUtils;

/// Deletes the parts of snapshots whose transfer did not complete. Ratis 3.3.0 writes each transfer to a separate
/// directory, and never deletes the directory of a failed transfer.
public final class ReceivedParts {
    private ReceivedParts() {}

    /// @param current the id of the transfer that is in progress, or an empty string if there is none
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

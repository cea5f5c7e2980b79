package dev.lockstep.cluster.consensus.ratis.snapshot;

import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.FileUtils;

/// Deletes the parts of snapshots whose transfer did not complete. Ratis 3.3 writes each transfer to a separate
/// directory, and never deletes the directory of a failed transfer.
public final class ReceivedParts {
    private ReceivedParts() {}

    /// @param current the id of the transfer that is in progress, or an empty string if there is none
    public static void removeAllBut(RaftStorage storage, String current) throws IOException {
        for (Path transfer :
                DurableFiles.list(storage.getStorageDir().getTmpDir().toPath(), "")) {
            if (!transfer.endsWith("snapshot-" + current)) {
                FileUtils.deleteFully(transfer);
            }
        }
    }
}

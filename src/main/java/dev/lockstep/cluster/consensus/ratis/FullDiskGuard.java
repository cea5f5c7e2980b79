package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.base.failure.CodedException;
import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.failure.Io;
import dev.lockstep.cluster.consensus.LogSpace;
import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;

/// Refuses work that would make the log write to a full disk. Ratis stops after a failed write. A node that refuses
/// entries instead keeps running, and catches up when it has space. Thread-safe.
final class FullDiskGuard {
    /// An entry is stored in the log, and causes records in the catalog and the folder index.
    private static final int ENTRY_COPIES = 2;
    /// A received snapshot is stored as a file, and then in the catalog's write-ahead log and tables.
    private static final int SNAPSHOT_COPIES = 3;

    private final LogSpace space;

    FullDiskGuard(LogSpace space) {
        this.space = space;
    }

    /// Returns whether the log cannot take any entry. A disk that cannot be examined does not count as full.
    boolean isFull() {
        return !admits(0);
    }

    boolean admits(long bytes) {
        return Io.orElse(() -> space.admits(bytes), true);
    }

    void requireRoomForEntries(long bytes) throws IOException {
        require(ENTRY_COPIES * bytes);
    }

    void requireRoom(InstallSnapshotRequestProto part) throws IOException {
        require(
                part.getSnapshotChunk().getRequestIndex() == 0
                        ? SNAPSHOT_COPIES * part.getSnapshotChunk().getTotalSize()
                        : part.getSnapshotChunk().getFileChunksList().stream()
                                .map(FileChunkProto::getData)
                                .mapToLong(data -> data.size())
                                .sum());
    }

    void prepareVote() throws IOException {
        space.prepareVote();
    }

    private void require(long bytes) throws IOException {
        if (!admits(bytes)) {
            throw new CodedException(ErrorCode.NO_SPACE, "the disk of the Raft log is full");
        }
    }
}

package dev.lockstep.disk.index.rocksdb;

import java.io.IOException;
import java.nio.file.Path;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/// The folder index is damaged or cannot be read.
public final class DamagedIndex extends IOException {
    private static final long serialVersionUID = 1;

    DamagedIndex(Path directory, Throwable cause) {
        super("folder index " + directory + ": " + cause.getMessage(), cause);
    }

    /// Whether opening failed because of the files, and not because of a temporary failure of the disk.
    static boolean isDamage(RocksDBException failed) {
        Status status = failed.getStatus();
        if (status == null) {
            return false;
        }
        return switch (status.getCode()) {
            case Corruption, NotFound, InvalidArgument, NotSupported -> true;
            case IOError -> String.valueOf(failed.getMessage()).contains("No such file");
            default -> false;
        };
    }
}

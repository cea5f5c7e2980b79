package dev.lockstep.disk.index.rocksdb;

import java.io.IOException;
import java.nio.file.Path;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/// Thrown if the folder index is damaged or cannot be read.
public final class DamagedIndex extends IOException {

    DamagedIndex(Path directory, Throwable cause) {
        super("folder index " + directory + ": " + cause.getMessage(), cause);
    }

    /// Whether opening the database failed because its files are damaged, and not because of a temporary disk
    /// failure.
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

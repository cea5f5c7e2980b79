package dev.lockstep.cluster.catalog.rocksdb;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;

/// Thrown if the files of the catalog are missing or damaged.
public final class DamagedCatalog extends IOException {
    DamagedCatalog(String message, @Nullable Throwable cause) {
        super(message, cause);
    }

    /// Returns whether RocksDB failed to open because of missing or damaged files, rather than a temporary error.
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

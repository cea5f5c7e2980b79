package dev.lockstep.disk.folder;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Makes a node's writes to its folder and its state directory durable.
///
/// The kernel reports a failed write only once, see syncfs(2). The next sync succeeds even though the data is
/// lost, and the page cache still returns the lost data. After one failure, this class therefore reports every
/// later sync as failed too. The process must exit, and the next process checks all writes since the last
/// successful sync.
///
/// Some disks (thin pools, NFS) report that they are full only during a sync. Restarting immediately would not
/// help in that case. The process therefore exits only after the disk has had free space for ten minutes. Not
/// thread-safe.
public final class Durability {
    private static final long FREE_SPACE_WAIT_NANOS = TimeUnit.MINUTES.toNanos(10);
    private static final Set<Errno> LOSSES =
            EnumSet.of(Errno.DEVICE_FAILED, Errno.NO_SPACE, Errno.READ_ONLY, Errno.OTHER);

    private static final Logger log = LoggerFactory.getLogger(Durability.class);

    private final List<FolderRoot> roots;
    private final LongSupplier clock;
    private final Runnable inDoubt;
    private final Consumer<IOException> mustEnd;
    private @Nullable FolderException doubt;
    private long fullNanos;

    /// @param roots directories that cover all the file systems that the node writes to
    /// @param clock a monotonic clock in nanoseconds
    /// @param inDoubt called immediately after any failed sync that may have lost data
    /// @param mustEnd called when the process has to exit
    public Durability(List<FolderRoot> roots, LongSupplier clock, Runnable inDoubt, Consumer<IOException> mustEnd) {
        this.roots = List.copyOf(roots);
        this.clock = clock;
        this.inDoubt = inDoubt;
        this.mustEnd = mustEnd;
    }

    /// @throws FolderException if this sync fails, or if an earlier sync may have lost data
    public void sync() throws FolderException {
        try {
            for (FolderRoot root : roots) {
                root.syncfs();
            }
        } catch (FolderException failure) {
            if (LOSSES.contains(failure.errno())) {
                doubt = failure;
                fullNanos = clock.getAsLong();
                inDoubt.run();
                exitUnless(failure.errno() == Errno.NO_SPACE, failure);
            }
            throw failure;
        }
        if (doubt != null) {
            exitUnless(clock.getAsLong() - fullNanos < FREE_SPACE_WAIT_NANOS, doubt);
            throw doubt;
        }
    }

    private void exitUnless(boolean isFull, FolderException failure) {
        if (!isFull) {
            mustEnd.accept(new IOException(
                    "data that was written in the last few seconds may be lost: " + failure.getMessage()
                            + "; after a restart, the node will check the recently written files against the cluster",
                    failure));
        }
    }

    /// Drops recently changed files from the page cache, so that the next read of each file comes from the disk.
    ///
    /// @param sinceNanos only files changed at or after this time are dropped; in nanoseconds since 1970
    public static void forgetCached(FolderRoot root, long sinceNanos) {
        Deque<RelativePath> directories = new ArrayDeque<>(List.of(RelativePath.ROOT));
        while (!directories.isEmpty()) {
            RelativePath directory = directories.removeLast();
            try {
                root.look(directory, (item, stamp) -> {
                    Kind kind = stamp == null ? item.kind() : stamp.kind();
                    if (kind == Kind.DIRECTORY && item.isNameable()) {
                        directories.addLast(directory.child(item.name()));
                    } else if (stamp != null && kind == Kind.FILE && stamp.ctimeNanos() >= sinceNanos) {
                        forgetCached(root, directory.child(item.name()));
                    }
                });
            } catch (FolderException unreadable) {
                log.atDebug()
                        .addKeyValue("cause", unreadable.toString())
                        .log("could not drop the files of a directory from the page cache");
            }
        }
    }

    private static void forgetCached(FolderRoot root, RelativePath path) {
        try (FileHandle file = root.openRead(path)) {
            file.forgetCached();
        } catch (FolderException unreadable) {
            log.atDebug().addKeyValue("cause", unreadable.toString()).log("could not drop a file from the page cache");
        }
    }
}

package dev.lockstep.interfaces.node;

import dev.lockstep.base.failure.Io;
import dev.lockstep.cluster.consensus.LogSpace;
import dev.lockstep.disk.content.space.DiskReserve;
import dev.lockstep.disk.content.space.ReserveDirectory;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.state.StateDirectory;
import dev.lockstep.interfaces.node.config.NodeConfig;
import dev.lockstep.interfaces.node.status.DiskStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.IntSupplier;

/// The disk of the state directory. Keeps its [DiskReserve], and gives the log access to it. Thread-safe.
final class StateDisk implements LogSpace {
    private static final long RESERVE_BYTES_MAX = 128L << 20;
    /// The reserve is smaller on tmpfs, where it takes memory.
    private static final long MEMORY_RESERVE_BYTES_MAX = 32L << 20;

    private final NativeFolderRoot state;
    private final DiskReserve reserve;
    private final String stateDisk;
    private final String folderDisk;

    private StateDisk(NodeConfig config, NativeFolderRoot state, IntSupplier folders) {
        this.state = state;
        this.reserve = reserve(state, folders);
        this.stateDisk = name(config.state());
        this.folderDisk = name(config.folder());
    }

    /// Releases the reserve of the previous run if this start needs it. Call this before anything is written.
    static void prepareStart(Path state) throws IOException {
        if (Files.isDirectory(state) && !StateDirectory.isInUse(state)) {
            try (NativeFolderRoot root = NativeFolderRoot.open(state)) {
                reserve(root, () -> 1).releaseForStart();
            }
        }
    }

    /// Takes the reserve, and keeps it until the node stops. Call this once the databases are open, because they
    /// need the space first.
    ///
    /// @param folders supplies the number of folders on this machine
    static StateDisk begin(ThisRun run, IntSupplier folders) throws IOException {
        NativeFolderRoot state =
                run.life().add(NativeFolderRoot.open(run.config().state()));
        StateDisk disk = new StateDisk(run.config(), state, folders);
        disk.reserve.tend();
        run.life().every("reserve", DiskReserve.TEND_EVERY, disk.reserve::tend);
        return disk;
    }

    private static DiskReserve reserve(NativeFolderRoot state, IntSupplier folders) {
        boolean isMemory =
                Io.orElse(() -> Files.getFileStore(state.location()).type().equals("tmpfs"), false);
        return new DiskReserve(
                new ReserveDirectory(state), isMemory ? MEMORY_RESERVE_BYTES_MAX : RESERVE_BYTES_MAX, folders);
    }

    /// Returns the mount point and the device of a directory, such as `/srv (/dev/sdb1)`.
    private static String name(Path directory) {
        return Io.orElse(() -> Files.getFileStore(directory).toString(), directory.toString());
    }

    @Override
    public boolean admits(long bytes) throws IOException {
        return reserve.admits(bytes);
    }

    @Override
    public void prepareVote() throws IOException {
        reserve.releaseForVote();
    }

    DiskStatus status() {
        return new DiskStatus(
                folderDisk,
                stateDisk,
                Io.orElse(() -> state.freeSpace().availableBytes(), -1L),
                reserve.bytes(),
                reserve.isShort(),
                reserve.isPaused());
    }
}

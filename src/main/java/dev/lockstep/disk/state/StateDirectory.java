package dev.lockstep.disk.state;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Bytes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/// A node's private state directory. The directory and the folder are both locked while the node runs. Not
/// thread-safe.
public final class StateDirectory implements AutoCloseable {
    public static final String INCARNATION = "incarnation";
    private static final List<String> PARTS = List.of("raft", "catalog", "index", "keys", "barrier");

    private final Path path;
    private final DurableFiles files;
    private final DirectoryLock stateLock;
    private final DirectoryLock folderLock;
    private final boolean isFolderNew;
    private volatile int raisedFormat;

    private StateDirectory(
            Path path, DurableFiles files, DirectoryLock stateLock, DirectoryLock folderLock, boolean isFolderNew) {
        this.path = path;
        this.files = files;
        this.stateLock = stateLock;
        this.folderLock = folderLock;
        this.isFolderNew = isFolderNew;
    }

    /// Thrown if another node is using the state directory or the folder.
    public static final class InUse extends StartRefused {
        private final String fact;

        private InUse(String fact, String wayOut) {
            super(fact + wayOut, true);
            this.fact = fact;
        }

        /// Returns the part of the message that names the directory and the process that uses it, without the
        /// remedy.
        public String fact() {
            return fact;
        }
    }

    /// Creates missing directories, and locks the state directory and the folder.
    ///
    /// @throws StartRefused if another node uses either directory, if the folder is missing, or if a newer
    ///     release has written the state
    public static StateDirectory open(NodeHome home, Machine machine, DurableFiles files)
            throws IOException, StartRefused {
        StateFormat.require(home.state());
        boolean isFolderThere = Files.exists(home.folder());
        if (!isFolderThere && hasRun(home.state())) {
            throw StartRefused.forNow("the folder " + home.folder() + " is missing: mount or restore the folder."
                    + " If the folder is permanently lost, remove the state directory " + home.state()
                    + " and run this on a healthy server: lockstep members replace "
                    + home.node());
        }
        make(home.folder());
        make(home.state());
        DirectoryLock stateLock =
                lock(home.state(), machine, "state directory", ": only one process can run this node at a time");
        try {
            Files.setPosixFilePermissions(home.state(), PosixFilePermissions.fromString("rwx------"));
            DirectoryLock folderLock =
                    lock(home.folder(), machine, "folder", ": give each node its own folder with --folder");
            StateDirectory opened = new StateDirectory(home.state(), files, stateLock, folderLock, !isFolderThere);
            opened.prepare();
            StateFormat.raise(files, home.state(), StateFormat.OLDEST_WRITTEN);
            return opened;
        } catch (IOException | StartRefused failed) {
            stateLock.close();
            throw failed;
        }
    }

    private static void make(Path directory) throws IOException {
        try {
            Files.createDirectories(directory);
        } catch (IOException failed) {
            throw DurableFiles.named("create the directory", directory, failed);
        }
    }

    private static DirectoryLock lock(Path directory, Machine machine, String what, String wayOut)
            throws IOException, StartRefused {
        Optional<DirectoryLock> lock = DirectoryLock.tryLock(directory);
        if (lock.isPresent()) {
            return lock.get();
        }
        String holder =
                machine.lockHolder(machine.id(directory)).map(machine::program).orElse("another node");
        throw new InUse("the " + what + " " + directory + " is in use by " + holder, wayOut);
    }

    /// Whether a process of this machine has locked this state directory. Does not take the lock.
    public static boolean isLocked(Path state, Machine machine) {
        return Io.orElse(() -> machine.lockHolder(machine.id(state)).isPresent(), false);
    }

    private void prepare() throws IOException {
        try {
            for (String part : PARTS) {
                make(path.resolve(part));
            }
            files.write(
                    path.resolve("node.pid"), Bytes.utf8(ProcessHandle.current().pid() + "\n"));
        } catch (IOException failed) {
            folderLock.close();
            throw failed;
        }
    }

    /// Whether a node is currently running with this state directory.
    public static boolean isInUse(Path state) throws IOException {
        Optional<DirectoryLock> lock = DirectoryLock.tryLock(state);
        lock.ifPresent(DirectoryLock::close);
        return lock.isEmpty();
    }

    /// Whether a node has ever run with this state directory. If not, the node has never voted or written to its
    /// folder.
    public static boolean hasRun(Path state) {
        return Files.exists(state.resolve(INCARNATION));
    }

    /// Whether [#open] has created the folder.
    public boolean isFolderNew() {
        return isFolderNew;
    }

    public Path part(String name) {
        return path.resolve(name);
    }

    public Path path() {
        return path;
    }

    /// Checks that a node that has run before still has its `incarnation` file. The file holds a counter that
    /// increases with every start. The cluster uses the counter to identify the node's proposals.
    ///
    /// @param hasPlaced whether this state directory has taken part in the cluster before
    /// @throws StartRefused if the file is missing
    public void requireCounted(boolean hasPlaced) throws StartRefused {
        if (hasPlaced && !Files.exists(path.resolve(INCARNATION))) {
            throw new StartRefused("the file " + path.resolve(INCARNATION)
                    + " is missing, so this node's state is unusable. Run this on a healthy server:"
                    + " lockstep members replace NODE");
        }
    }

    /// Chooses a number for this start of the node (the incarnation number), and saves it durably. The number is
    /// higher than the numbers of all earlier starts. The cluster identifies this node's proposals by the number,
    /// so it must never repeat, even if the directory is restored from a backup. The number is therefore at least
    /// the current time in seconds.
    ///
    /// @throws DamagedFile if the last number cannot be read
    public long nextStart(InstantSource clock) throws IOException {
        long last = clock.instant().getEpochSecond() - 1;
        Optional<String> counted = CheckedFile.read(path, INCARNATION);
        if (counted.isPresent()) {
            last = Math.max(last, Long.parseLong(counted.get().strip()));
        }
        CheckedFile.write(files, path, INCARNATION, (last + 1) + "\n");
        FailPoint.INCARNATION_COUNTED.reach();
        return last + 1;
    }

    /// Raises the format version of the state directory to the one that belongs to the cluster's format. Releases
    /// that would misread the directory then refuse to start. Only a call that raises the version writes to
    /// the disk.
    ///
    /// @throws UncheckedIOException if the version cannot be written
    public void followClusterFormat(int clusterFormat) {
        int version = StateFormat.of(clusterFormat);
        try {
            if (raisedFormat < version) {
                StateFormat.raise(files, path, version);
                raisedFormat = version;
            }
        } catch (IOException | StartRefused failed) {
            throw new UncheckedIOException(new IOException(failed.getMessage(), failed));
        }
    }

    /// Writes the address of the API to a file, so that commands on this machine can find the node.
    public void announceApi(String address) throws IOException {
        files.write(path.resolve("api"), Bytes.utf8(address + "\n"));
    }

    @Override
    public void close() {
        folderLock.close();
        stateLock.close();
    }
}

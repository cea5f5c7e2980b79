package dev.lockstep.disk.folder;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Tracks the disks that are mounted on directories of a folder. A known disk is called "away" while it is
/// unmounted or hidden by another mount. The files of such a disk are not treated as deleted, and nothing is
/// written into its directory. Thread-safe.
public final class MountedDisks {
    private static final int NAMED_MAX = 3;
    /// The name of the node's private directory in the root of each mounted disk. The directory holds staged
    /// files and replaced files, and is never replicated.
    private static final Name HIDDEN = Name.of(".lockstep");

    private final @Nullable DiskNumbers numbers;
    private final @Nullable MountTable table;
    private final Set<RelativePath> tops = ConcurrentHashMap.newKeySet();
    /// The newly found disks that [#takeNew] has not returned yet.
    private final Queue<RelativePath> found = new ConcurrentLinkedQueue<>();

    private final Map<RelativePath, MountChange> away = new ConcurrentSkipListMap<>();
    /// The missing disks that an administrator has confirmed as permanently lost. This set is kept only until the
    /// process exits.
    private final Set<Map.Entry<RelativePath, MountChange>> accepted = ConcurrentHashMap.newKeySet();
    /// The staging directories on mounted disks that this process has used.
    private final Set<RelativePath> used = ConcurrentHashMap.newKeySet();
    /// The root directories of the disks with unsynced writes by this node.
    private final Set<RelativePath> written = ConcurrentHashMap.newKeySet();

    /// Describes a directory that is on a different file system than before. All three components are disk
    /// numbers, see [Stamp#device].
    ///
    /// @param around the file system of the parent directory
    public record MountChange(long before, long now, long around) {
        private String reason(RelativePath path) {
            return before != around && now == around
                    ? "the disk of " + path + " is not mounted"
                    : "another disk is mounted at " + path;
        }
    }

    private MountedDisks(@Nullable DiskNumbers numbers, @Nullable MountTable table) {
        this.numbers = numbers;
        this.table = table;
    }

    static MountedDisks below(Path folder, DiskNumbers numbers) {
        return new MountedDisks(numbers, new MountTable(folder));
    }

    /// Returns an instance without any disks, for a folder that is on a single file system.
    static MountedDisks none() {
        return new MountedDisks(null, null);
    }

    /// Whether a disk is mounted at or below a directory, or was mounted there and is currently missing.
    public boolean isAnyBelow(RelativePath directory) {
        return Stream.concat(tops.stream(), away.keySet().stream()).anyMatch(top -> top.startsWith(directory));
    }

    /// The top directories of the disks that scans have found so far.
    public Set<RelativePath> tops() {
        return Set.copyOf(tops);
    }

    /// Whether a disk was mounted or unmounted since the last call.
    public boolean haveChanged() {
        return table != null && table.refresh();
    }

    /// Returns the current stat data of a directory that is in the folder index, and checks whether its disk is
    /// still mounted.
    ///
    /// @param seen the stat data that the caller has just read at the path
    /// @param recorded the stat data of the directory in the folder index
    /// @param around the file system of the parent directory
    /// @param holdsAny whether the folder index has entries in the directory
    /// @throws FolderException [Errno#OTHER_DEVICE] if the directory's disk is unmounted or hidden by another
    ///     mount
    public @Nullable Stamp check(
            FolderRoot root,
            RelativePath path,
            @Nullable Stamp seen,
            Stamp recorded,
            long around,
            BooleanSupplier holdsAny)
            throws FolderException {
        Stamp now = seen;
        if (now != null && isRenumbered(recorded, now)) {
            if (recorded.device() == around) {
                // The directory is a bind mount from the same disk as its parent. The folder index still has
                // the parent's disk number for it, so the new number does not mean that a disk is missing.
                accepted.add(Map.entry(path, new MountChange(around, now.device(), around)));
            } else if (numbers != null) {
                numbers.keep(now.device(), recorded.device());
                now = root.stat(path);
            }
        }
        MountChange change = new MountChange(recorded.device(), now == null ? around : now.device(), around);
        if (isNone(change, now) || !holdsAny.getAsBoolean() || isAccepted(path, change)) {
            // A disk that was confirmed as lost may be mounted here again. In that case, forget the confirmation,
            // so that the next unmount is detected.
            accepted.removeIf(one -> one.getKey().equals(path)
                    && one.getValue().before() == change.now()
                    && change.before() != change.now());
            away.remove(path);
            if (now != null && now.device() != around && tops.add(path)) {
                found.add(path);
            }
            return now;
        }
        away.put(path, change);
        tops.remove(path);
        throw FolderException.of(Errno.OTHER_DEVICE, "scan", path);
    }

    /// Whether `recorded` and `now` describe the same directory on the same disk, although their disk numbers
    /// differ. This happens because disk numbers can be assigned in two ways, see [DiskNumbers#MADE].
    private static boolean isRenumbered(Stamp recorded, Stamp now) {
        return now.device() != recorded.device()
                && now.inode() == recorded.inode()
                && now.birthNanos() == recorded.birthNanos()
                && now.kind() == Kind.DIRECTORY
                && (now.device() < DiskNumbers.MADE || recorded.device() < DiskNumbers.MADE);
    }

    /// Returns true if there is no sign that a disk was unmounted. That is the case if the path's disk number is
    /// unchanged, and in two special cases. The first is a deleted directory on a subvolume of the folder's own
    /// mount. The second is a file that has a different device number than its parent directory, as on overlayfs.
    private static boolean isNone(MountChange change, @Nullable Stamp now) {
        return change.before() == change.now()
                || (now == null && change.before() < DiskNumbers.MADE)
                || (now != null && now.kind() != Kind.DIRECTORY && change.before() == change.around());
    }

    private boolean isAccepted(RelativePath path, MountChange change) {
        return accepted.stream()
                .anyMatch(one -> path.startsWith(one.getKey())
                        && one.getValue().before() == change.before()
                        && one.getValue().now() == change.now());
    }

    /// Returns true if missing entries were really deleted, and false if their disk is only unmounted.
    ///
    /// @param path the outermost missing directory on one file system
    /// @param change the disk number that the directory had, and the disk number of the nearest ancestor that
    ///     still exists
    public boolean treatAsDeletion(FolderRoot root, RelativePath path, MountChange change) throws FolderException {
        boolean isDeletion = change.before() == change.now()
                || isAccepted(path, change)
                || (change.before() < DiskNumbers.MADE && root.stat(path) == null);
        if (!isDeletion) {
            away.put(path, change);
        }
        return isDeletion;
    }

    /// Marks the missing disks at or below a directory as permanently lost. Call this after an administrator has
    /// confirmed the loss.
    public void accept(RelativePath directory) {
        away.forEach((path, change) -> {
            if (path.startsWith(directory)) {
                accepted.add(Map.entry(path, change));
                away.remove(path);
            }
        });
    }

    // --- Lockstep's own files on each disk ---

    /// Whether the path is reserved for Lockstep's own files. Such paths exist in the root of the folder, and in
    /// the root of each disk that is mounted in the folder.
    public boolean isReserved(FolderRoot root, RelativePath path) {
        return FolderRoot.isReserved(path)
                || (path.depth() > 1 && path.name().equals(HIDDEN) && isTop(root, path.parent()));
    }

    /// Whether a directory is the mount point of a disk.
    public static boolean isTop(FolderRoot root, RelativePath directory) {
        try {
            Stamp stamp = root.stat(directory);
            Stamp above = root.stat(directory.parent());
            return stamp != null && above != null && stamp.device() != above.device();
        } catch (FolderException unreadable) {
            return false;
        }
    }

    /// Returns the staging directory to use for files in `directory`, which is on a separately mounted disk. The
    /// staging directory is in the root of that disk, and is created if necessary.
    ///
    /// @param device the disk number of `directory`
    public RelativePath staging(FolderRoot root, RelativePath directory, long device) throws FolderException {
        RelativePath top = directory;
        while (!top.isRoot() && !isTop(root, top)) {
            top = top.parent();
        }
        RelativePath hidden = top.child(HIDDEN);
        if (!top.isRoot() && root.stat(hidden) == null) {
            root.mkdir(hidden, 0700);
        }
        Stamp made = root.stat(hidden);
        if (made == null || made.device() != device) {
            throw FolderException.of(Errno.OTHER_DEVICE, "create temporary files in", hidden);
        }
        used.add(hidden);
        written.add(top);
        return hidden;
    }

    /// Returns the staging directories that may contain files.
    public Set<RelativePath> stagingDirectories() {
        return Set.copyOf(used);
    }

    interface Opener {
        DirectoryHandle open(RelativePath point) throws FolderException;
    }

    /// Makes the writes to all mounted disks durable. Disks that cannot be opened are skipped, because any user
    /// can cause that situation. For example, a user can mount a private FUSE file system or stop a FUSE daemon,
    /// see mount.fuse3(8).
    ///
    /// @throws FolderException if a sync fails, or if a disk has failed after this node wrote to it
    void sync(Opener opener) throws FolderException {
        for (RelativePath point : points()) {
            boolean isWritten = written.remove(point);
            DirectoryHandle disk;
            try {
                disk = opener.open(point);
            } catch (FolderException refused) {
                boolean isLost = refused.errno() == Errno.DEVICE_FAILED && isWritten;
                if (isLost || !isForeign(refused.errno())) {
                    throw refused;
                }
                continue;
            }
            try (disk) {
                disk.syncfs();
            }
        }
    }

    private static boolean isForeign(Errno errno) {
        return errno == Errno.PERMISSION || errno == Errno.DEVICE_FAILED || NativeFolderRoot.isAbsence(errno);
    }

    public void tidy(FolderRoot root) {
        used.removeIf(hidden -> {
            try {
                root.rmdir(hidden);
                return true;
            } catch (FolderException refused) {
                return refused.errno() != Errno.NOT_EMPTY;
            }
        });
    }

    /// Returns the staging directory of the next newly found disk, or null if there is no new disk. The directory
    /// may not exist, or may contain files left over from an earlier run or mount.
    public @Nullable RelativePath takeNew() {
        RelativePath top = found.poll();
        return top == null ? null : top.child(HIDDEN);
    }

    /// The directories on which disks are mounted.
    List<RelativePath> points() {
        return table == null ? List.of() : table.points();
    }

    /// Forgets the missing disks whose directory is no longer in the folder.
    public void keepOnly(Predicate<RelativePath> isRecorded) {
        away.keySet().removeIf(path -> !isRecorded.test(path));
    }

    /// Returns a message for the user that names up to three missing disks, or null if no disk is missing.
    public @Nullable String reason() {
        return away.isEmpty()
                ? null
                : away.entrySet().stream()
                        .limit(NAMED_MAX)
                        .map(one -> one.getValue().reason(one.getKey()))
                        .collect(Collectors.joining(", "));
    }

    /// Returns a message for the user if the disk that contains `path` is missing, and null otherwise.
    public @Nullable String reason(RelativePath path) {
        for (Map.Entry<RelativePath, MountChange> one : away.entrySet()) {
            if (path.startsWith(one.getKey())) {
                return one.getValue().reason(one.getKey());
            }
        }
        return null;
    }
}

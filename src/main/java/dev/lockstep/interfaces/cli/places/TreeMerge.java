package dev.lockstep.interfaces.cli.places;

import dev.lockstep.base.model.Precedence;
import dev.lockstep.cluster.members.FolderMarker;
import dev.lockstep.interfaces.cli.config.InstalledService;
import dev.lockstep.interfaces.node.checks.DiskPermissions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/// Merges the cluster's copy of a directory into a local directory. No file is deleted.
final class TreeMerge {
    /// The name of a private staging directory. A copied file gets its final permissions there, before any other
    /// user can open it.
    private static final String PART = ".lockstep-part";

    private static final FileAttribute<?> OWNER_ONLY =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));

    private final Path theirs;
    private final Path ours;
    private final Path aside;
    private final DiskPermissions rights;

    /// @param theirs the directory with the cluster's files
    /// @param ours   the local directory, which receives the cluster's files
    /// @param aside the backup directory for files that the merge replaces or removes
    TreeMerge(Path theirs, Path ours, Path aside, DiskPermissions rights) {
        this.theirs = theirs;
        this.ours = ours;
        this.aside = aside;
        this.rights = rights;
    }

    Path theirs() {
        return theirs;
    }

    Path ours() {
        return ours;
    }

    DiskPermissions rights() {
        return rights;
    }

    /// Returns the relative paths that exist in both directories with different contents.
    List<Path> different() throws IOException {
        List<Path> different = new ArrayList<>();
        compare(Path.of(""), different);
        return different;
    }

    private void compare(Path directory, List<Path> different) throws IOException {
        for (Path name : list(theirs, directory)) {
            if (isDirectory(theirs.resolve(name)) && isDirectory(ours.resolve(name))) {
                compare(name, different);
            } else if (exists(ours.resolve(name)) && !isSame(theirs.resolve(name), ours.resolve(name))) {
                different.add(name);
            }
        }
    }

    /// Returns the relative paths of private files and directories that the merge would make readable by more
    /// users. This happens if the copy that wins the merge has looser permissions than the other copy.
    List<Path> opened(Precedence precedence) throws IOException {
        List<Path> opened = new ArrayList<>();
        if (precedence != Precedence.THEIRS) {
            findOpened(Path.of(""), precedence == Precedence.OURS, opened);
        }
        return opened;
    }

    /// Finds the paths below `directory` that the merge would make readable by more users, and adds them to the
    /// list `opened`. A local file is skipped if the cluster has an identical file with looser permissions,
    /// because other users can already read the cluster's file.
    ///
    /// @return whether the directory contains entries that exist only in `ours`
    private boolean findOpened(Path directory, boolean isOurs, List<Path> opened) throws IOException {
        boolean hasOwn = false;
        for (Path name : list(ours, directory)) {
            Path mine = ours.resolve(name);
            Path other = theirs.resolve(name);
            if (isDirectory(mine) && isDirectory(other)) {
                hasOwn |= findOpened(name, isOurs, opened);
            } else if (!exists(other)) {
                hasOwn = true;
            } else if (isOurs && isSame(mine, other) && rights.isMorePermissive(mine, other)) {
                opened.add(name);
            }
        }
        boolean isOpened = isOurs
                ? rights.isMorePermissive(ours.resolve(directory), theirs.resolve(directory))
                : hasOwn && rights.isMorePermissive(theirs.resolve(directory), ours.resolve(directory));
        if (isOpened) {
            opened.add(directory);
        }
        return hasOwn;
    }

    /// Performs the merge. It is safe to run the merge again after an interruption.
    ///
    /// @param precedence which copy is kept if the two copies differ. With [Precedence#THEIRS], files that exist
    ///     only in `ours` are also moved to `aside`.
    void run(Precedence precedence) throws IOException, InterruptedException {
        merge(Path.of(""), precedence, precedence != Precedence.OURS);
    }

    private void merge(Path directory, Precedence precedence, boolean takesAttributes)
            throws IOException, InterruptedException {
        for (Path name : precedence == Precedence.THEIRS ? list(ours, directory) : List.<Path>of()) {
            if (!exists(theirs.resolve(name))) {
                moveAside(ours, name);
            }
        }
        if (takesAttributes) {
            // Set the directory's permissions before copying, because the copied files may rely on those
            // permissions to stay private.
            takeAttributes(theirs.resolve(directory), ours.resolve(directory));
        }
        for (Path name : list(theirs, directory)) {
            Path from = theirs.resolve(name);
            Path to = ours.resolve(name);
            if (isDirectory(from) && isDirectory(to)) {
                merge(name, precedence, precedence != Precedence.OURS);
            } else if (precedence != Precedence.OURS && exists(to) && isSame(from, to)) {
                takeAttributes(from, to);
            } else if (precedence != Precedence.OURS || !exists(to)) {
                copy(name, precedence);
            } else if (!isSame(from, to)) {
                // The local file wins. Back up the cluster's version, because no other copy of that version may
                // exist.
                moveAside(theirs, name);
            }
        }
        removePart(ours.resolve(directory).resolve(PART));
    }

    private void copy(Path name, Precedence precedence) throws IOException, InterruptedException {
        Path from = theirs.resolve(name);
        Path to = ours.resolve(name);
        removePart(to.resolveSibling(PART));
        Path part = Files.createDirectory(to.resolveSibling(PART), OWNER_ONLY).resolve(PART);
        Files.copy(from, part, LinkOption.NOFOLLOW_LINKS, StandardCopyOption.COPY_ATTRIBUTES);
        // Set the permissions explicitly, because the copy may have inherited a default ACL from its directory.
        takeAttributes(from, part);
        if (exists(to)) {
            moveAside(ours, name);
        }
        Files.move(part, to);
        if (isDirectory(from)) {
            merge(name, precedence, true);
        }
    }

    private static void removePart(Path part) throws IOException {
        if (isDirectory(part)) {
            Files.deleteIfExists(part.resolve(PART));
        }
        Files.deleteIfExists(part);
    }

    /// Moves local entries to the backup directory.
    ///
    /// @param names paths relative to the local directory
    void setAside(List<Path> names) throws IOException, InterruptedException {
        for (Path name : names) {
            moveAside(ours, name);
        }
    }

    private void moveAside(Path top, Path name) throws IOException, InterruptedException {
        Path kept = aside.resolve(name);
        if (!exists(aside)) {
            Files.createDirectory(aside, OWNER_ONLY);
        }
        Files.createDirectories(Objects.requireNonNull(kept.getParent()));
        // Use `mv`, because the JDK cannot move a non-empty directory to another file system.
        InstalledService.run(
                "mv",
                "--backup=numbered",
                "--no-target-directory",
                "--",
                top.resolve(name).toString(),
                kept.toString());
    }

    /// Copies the owner, the permissions and the modification time of `from` to `to`.
    void takeAttributes(Path from, Path to) throws IOException {
        take(from, to, "unix:uid", "unix:gid");
        if (!Files.isSymbolicLink(from)) {
            // Copy the mode only if the ACL was copied. In a file with an ACL, the group bits of the mode are the
            // ACL's mask. Without the ACL, those bits would grant access to the whole group.
            boolean hasSameLists = rights.copy(from, to);
            take(from, to, "lastModifiedTime");
            if (hasSameLists) {
                take(from, to, "unix:mode");
            }
        }
    }

    private static void take(Path from, Path to, String... attributes) throws IOException {
        for (String name : attributes) {
            Files.setAttribute(
                    to, name, Files.getAttribute(from, name, LinkOption.NOFOLLOW_LINKS), LinkOption.NOFOLLOW_LINKS);
        }
    }

    /// Lists a directory, with paths relative to `top`. Skips staging directories, sockets, FIFOs and devices.
    static List<Path> list(Path top, Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(top.resolve(directory))) {
            return entries.filter(path -> isDirectory(path) || Files.isSymbolicLink(path) || Files.isRegularFile(path))
                    .map(top::relativize)
                    .filter(name -> !name.equals(Path.of(FolderMarker.NAME)) && !name.endsWith(PART))
                    .sorted()
                    .toList();
        }
    }

    private static boolean isSame(Path one, Path other) throws IOException {
        if (Files.isSymbolicLink(one) || Files.isSymbolicLink(other)) {
            return Files.isSymbolicLink(one)
                    && Files.isSymbolicLink(other)
                    && Files.readSymbolicLink(one).equals(Files.readSymbolicLink(other));
        }
        return Files.isRegularFile(one) && Files.isRegularFile(other) && Files.mismatch(one, other) < 0;
    }

    private static boolean isDirectory(Path path) {
        return Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS);
    }

    private static boolean exists(Path path) {
        return Files.exists(path, LinkOption.NOFOLLOW_LINKS);
    }
}

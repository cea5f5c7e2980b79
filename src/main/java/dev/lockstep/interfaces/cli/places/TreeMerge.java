package dev.lockstep.interfaces.cli.places;

import dev.lockstep.base.model.Precedence;
import dev.lockstep.cluster.members.FolderMarker;
import dev.lockstep.interfaces.cli.config.InstalledService;
import dev.lockstep.interfaces.node.checks.DiskRights;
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

/// Brings the cluster's files of a directory together with those that this machine has in another one. Deletes nothing.
///
/// @param theirs the cluster's files
/// @param ours   gets them
/// @param aside  takes the files that lose
record TreeMerge(Path theirs, Path ours, Path aside, DiskRights rights) {
    /// A closed directory, in which a copy gets its permissions before anybody can open it.
    private static final String PART = ".lockstep-part";

    private static final FileAttribute<?> CLOSED =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));

    /// The names that both have with different contents, relative to the two directories.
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

    /// The names at which a side that loses has closed files, and the other one's permissions would open them.
    List<Path> opened(Precedence precedence) throws IOException {
        List<Path> opened = new ArrayList<>();
        if (precedence != Precedence.THEIRS) {
            findOpened(Path.of(""), precedence == Precedence.OURS, opened);
        }
        return opened;
    }

    /// Equal files that are open in the cluster hide nothing here.
    ///
    /// @return whether only `ours` has some of the entries below the directory
    private boolean findOpened(Path directory, boolean isOurs, List<Path> opened) throws IOException {
        boolean hasOwn = false;
        for (Path name : list(ours, directory)) {
            Path mine = ours.resolve(name);
            Path other = theirs.resolve(name);
            if (isDirectory(mine) && isDirectory(other)) {
                hasOwn |= findOpened(name, isOurs, opened);
            } else if (!exists(other)) {
                hasOwn = true;
            } else if (isOurs && isSame(mine, other) && rights.isMoreOpen(mine, other)) {
                opened.add(name);
            }
        }
        boolean isOpened = isOurs
                ? rights.isMoreOpen(ours.resolve(directory), theirs.resolve(directory))
                : hasOwn && rights.isMoreOpen(theirs.resolve(directory), ours.resolve(directory));
        if (isOpened) {
            opened.add(directory);
        }
        return hasOwn;
    }

    /// Can be repeated after an interruption.
    ///
    /// @param precedence with [Precedence#THEIRS], files that only `ours` has are moved aside as well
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
            // First, because the directory may be all that closes the files that come.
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
                // It may be the only copy.
                moveAside(theirs, name);
            }
        }
        removePart(ours.resolve(directory).resolve(PART));
    }

    private void copy(Path name, Precedence precedence) throws IOException, InterruptedException {
        Path from = theirs.resolve(name);
        Path to = ours.resolve(name);
        removePart(to.resolveSibling(PART));
        Path part = Files.createDirectory(to.resolveSibling(PART), CLOSED).resolve(PART);
        Files.copy(from, part, LinkOption.NOFOLLOW_LINKS, StandardCopyOption.COPY_ATTRIBUTES);
        // The copy may have inherited a default list.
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

    private void moveAside(Path top, Path name) throws IOException, InterruptedException {
        Path kept = aside.resolve(name);
        if (!exists(aside)) {
            Files.createDirectory(aside, CLOSED);
        }
        Files.createDirectories(Objects.requireNonNull(kept.getParent()));
        // The JDK moves no directory to another disk.
        InstalledService.run(
                "mv",
                "--backup=numbered",
                "--no-target-directory",
                "--",
                top.resolve(name).toString(),
                kept.toString());
    }

    /// Gives an entry the owner and permissions of another one.
    void takeAttributes(Path from, Path to) throws IOException {
        take(from, to, "unix:uid", "unix:gid");
        if (!Files.isSymbolicLink(from)) {
            // With a list, the group's bits of the mode are its mask; without it they would open the file.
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

    /// Without the directory in which a node stages files, and without sockets, FIFOs and devices.
    private static List<Path> list(Path top, Path directory) throws IOException {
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

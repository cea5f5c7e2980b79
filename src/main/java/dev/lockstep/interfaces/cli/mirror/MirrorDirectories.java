package dev.lockstep.interfaces.cli.mirror;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.state.DirectoryLock;
import dev.lockstep.interfaces.mirror.Mirror;
import dev.lockstep.interfaces.mirror.MirrorDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Creates, checks and locks the directories of a mirror.
record MirrorDirectories(MirrorDisk disk, List<DirectoryLock> locks) implements AutoCloseable {
    private static final String COPY = "mirror-copy";

    /// @param given the private directory, or null for `.lockstep` in the copy
    /// @param adopts whether a directory with other files may become a mirror
    static MirrorDirectories open(Path copy, @Nullable Path given, boolean adopts) throws IOException {
        Path directory = Files.createDirectories(copy).toRealPath();
        Path state = given == null
                ? directory.resolve(FolderRoot.HIDDEN.toString())
                : given.toAbsolutePath().normalize();
        if (given != null && (state.startsWith(directory) || directory.startsWith(state))) {
            throw new IllegalArgumentException("--state must be neither inside nor above " + directory);
        }
        FolderRoot folder = NativeFolderRoot.open(directory);
        if (folder.isMarked()) {
            throw new IOException(directory + " is the folder of a node; choose another directory");
        }
        requireUsable(directory, state, adopts);
        Files.createDirectories(
                state, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        MirrorDisk disk = new MirrorDisk(folder, NativeFolderRoot.open(state));
        Stamp opened = Objects.requireNonNull(disk.state().stat(RelativePath.ROOT));
        Stamp hidden = given == null ? folder.stat(FolderRoot.HIDDEN) : opened;
        if (hidden == null || hidden.kind() != Kind.DIRECTORY || hidden.inode() != opened.inode()) {
            throw new IOException(state + " is not a directory; remove it, or use --state");
        }
        if (!Files.getAttribute(directory, "unix:dev").equals(Files.getAttribute(state, "unix:dev"))) {
            throw new IllegalArgumentException("--state must be on the same file system as " + directory);
        }
        List<DirectoryLock> locks = List.of(lock(directory), lock(state));
        if (given != null) {
            requireSameCopy(directory, state);
        }
        return new MirrorDirectories(disk, locks);
    }

    private static DirectoryLock lock(Path directory) throws IOException {
        return DirectoryLock.tryLock(directory)
                .orElseThrow(() -> new IOException("another mirror is already running in " + directory));
    }

    /// Ties a private directory outside the copy to that copy, so that a wrong path cannot take over other files.
    private static void requireSameCopy(Path directory, Path state) throws IOException {
        Path link = state.resolve(COPY);
        if (!Files.isSymbolicLink(link)) {
            Files.createSymbolicLink(link, directory);
        } else if (!Files.readSymbolicLink(link).equals(directory)) {
            throw new IOException(state + " is the state of " + Files.readSymbolicLink(link)
                    + "; choose another --state, or delete " + link + " if the copy has moved");
        }
    }

    private static void requireUsable(Path directory, Path state, boolean adopts) throws IOException {
        if (Mirror.hasState(state)) {
            return;
        }
        if (Files.isDirectory(state) && hasEntries(state) && !Files.isSymbolicLink(state.resolve(COPY))) {
            throw new IOException(
                    state + " contains files, but not the state of a mirror; move it away, or use --state");
        }
        if (!adopts && hasEntries(directory)) {
            throw new IOException(
                    directory
                            + " is not empty; add --theirs to make it equal to the server's directory, and to move differing files aside");
        }
    }

    private static boolean hasEntries(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.anyMatch(
                    entry -> FolderRoot.RESERVED.stream().noneMatch(name -> entry.endsWith(name.toString())));
        }
    }

    /// Returns false if one of the directories has been deleted, moved or covered by a mount.
    boolean isInPlace() throws IOException {
        return disk.folder().isInPlace() && disk.state().isInPlace();
    }

    @Override
    public void close() {
        locks.forEach(DirectoryLock::close);
        disk.state().close();
        disk.folder().close();
    }
}

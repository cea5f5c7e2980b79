package dev.lockstep.interfaces.cli.mirror;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.ignore.IgnoreRules;
import dev.lockstep.disk.ignore.IgnoredPaths;
import dev.lockstep.disk.state.DirectoryLock;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.mirror.HiddenState;
import dev.lockstep.interfaces.mirror.Mirror;
import dev.lockstep.interfaces.mirror.MirrorDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Creates, checks and locks the directories of a mirror.
final class MirrorDirectories implements AutoCloseable {
    private static final String COPY = "mirror-copy";
    private static final FileAttribute<?> PRIVATE =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));

    private final MirrorDisk disk;
    private final CopyMode mode;
    private final CopyGroup group;
    private final List<DirectoryLock> locks;

    private MirrorDirectories(MirrorDisk disk, CopyMode mode, CopyGroup group, List<DirectoryLock> locks) {
        this.disk = disk;
        this.mode = mode;
        this.group = group;
        this.locks = locks;
    }

    MirrorDisk disk() {
        return disk;
    }

    CopyMode mode() {
        return mode;
    }

    CopyGroup group() {
        return group;
    }

    /// @param given the private directory, or null for `.lockstep` in the copy
    /// @param adopts whether a directory with other files may become a mirror
    static MirrorDirectories open(Path copy, @Nullable Path given, boolean adopts, IgnoredPaths excluded)
            throws IOException {
        boolean isCreated = !Files.exists(copy);
        if (isCreated) {
            Files.createDirectories(copy.toAbsolutePath().normalize().resolveSibling(""));
            Files.createDirectories(copy, PRIVATE);
        }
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
        requireUsable(directory, state, adopts, excluded);
        Files.createDirectories(state, PRIVATE);
        FolderRoot top = NativeFolderRoot.open(state);
        Stamp opened = Objects.requireNonNull(top.stat(RelativePath.ROOT));
        Stamp named = given == null ? folder.stat(FolderRoot.HIDDEN) : opened;
        if (named == null || named.kind() != Kind.DIRECTORY || named.inode() != opened.inode()) {
            throw new IOException(state + " is not a directory; remove it, or use --state");
        }
        if (!Files.getAttribute(directory, "unix:dev").equals(Files.getAttribute(state, "unix:dev"))) {
            throw new IllegalArgumentException("--state must be on the same file system as " + directory);
        }
        List<DirectoryLock> locks = List.of(lock(directory), lock(state));
        // A `.lockstep` that was moved out of the copy keeps its layout.
        MirrorDisk disk = given == null || HiddenState.findIn(top).isPresent()
                ? withHiddenState(folder, top, excluded)
                : new MirrorDisk(folder, top, excluded);
        if (given != null) {
            requireSameCopy(directory, disk.state().location());
        }
        CopyMode mode = new CopyMode(directory, disk.state().location().resolve(CopyMode.FILE), LogFormat::tell);
        if (isCreated) {
            mode.noteCreated();
        }
        return new MirrorDirectories(disk, mode, new CopyGroup(disk.state()), locks);
    }

    private static MirrorDisk withHiddenState(FolderRoot folder, FolderRoot top, IgnoredPaths excluded)
            throws IOException {
        HiddenState hidden = new HiddenState(top, new SecureRandom());
        Path state = top.location().resolve(hidden.prepare().toString());
        return new MirrorDisk(folder, NativeFolderRoot.open(state), excluded, Optional.of(hidden));
    }

    private static DirectoryLock lock(Path directory) throws IOException {
        return DirectoryLock.tryLock(directory)
                .orElseThrow(() -> new IOException("another mirror is already running in " + directory));
    }

    /// Ties a private directory outside the copy to that copy, so that a wrong path cannot take over other files.
    private static void requireSameCopy(Path directory, Path state) throws IOException {
        Path note = state.resolve(COPY);
        if (!Files.exists(note, LinkOption.NOFOLLOW_LINKS)) {
            new DurableFiles().write(note, Bytes.utf8(directory.toString()));
        }
        // Version 1.1 used a symlink, which file systems such as exFAT cannot store.
        Path noted = Files.isSymbolicLink(note) ? Files.readSymbolicLink(note) : Path.of(Files.readString(note));
        if (!noted.equals(directory)) {
            throw new IOException(state + " is the state of " + noted + "; choose another --state, or delete " + note
                    + " if the copy has moved");
        }
    }

    private static void requireUsable(Path directory, Path state, boolean adopts, IgnoredPaths excluded)
            throws IOException {
        if (hasState(state)) {
            return;
        }
        String ownNames = "*" + COPY + "*\n*" + CopyMode.FILE + "*\n" + HiddenState.OWN_NAMES;
        if (Files.isDirectory(state) && hasEntries(state, IgnoreRules.parse(Bytes.utf8(ownNames)))) {
            throw new IOException(
                    state + " contains files, but not the state of a mirror; move it away, or use --state");
        }
        if (!adopts && hasEntries(directory, excluded)) {
            throw new IOException(
                    directory
                            + " is not empty; add --theirs to make it equal to the server's directory, and to move differing files aside");
        }
    }

    private static boolean hasState(Path state) throws IOException {
        if (!Files.isDirectory(state)) {
            return false;
        }
        try (FolderRoot top = NativeFolderRoot.open(state)) {
            return Mirror.hasState(state)
                    || HiddenState.findIn(top)
                            .filter(name -> Mirror.hasState(state.resolve(name.toString())))
                            .isPresent();
        }
    }

    private static boolean hasEntries(Path directory, IgnoredPaths excluded) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.filter(entry -> !excluded.isIgnored(
                            RelativePath.of(String.valueOf(entry.getFileName())), Files.isDirectory(entry)))
                    .anyMatch(entry -> FolderRoot.RESERVED.stream().noneMatch(name -> entry.endsWith(name.toString())));
        }
    }

    /// Returns false if one of the directories has been deleted, moved or covered by a mount.
    boolean isInPlace() throws IOException {
        return disk.folder().isInPlace() && disk.state().isInPlace();
    }

    @Override
    public void close() {
        locks.forEach(DirectoryLock::close);
        disk.hidden().map(HiddenState::top).ifPresent(FolderRoot::close);
        disk.state().close();
        disk.folder().close();
    }
}

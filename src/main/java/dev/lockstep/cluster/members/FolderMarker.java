package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The marker that records which node a folder belongs to. The marker is stored in an extended attribute of the
/// folder, because common tools leave such attributes unchanged. On a file system without extended attributes,
/// the marker is the file [#NAME]. If [#NAME] is a directory, the marker is the file `marker` inside that
/// directory.
///
/// A marker file takes precedence over the attribute, because the file was written by an administrator or an
/// older version. At the next start, the node moves the text of the file into the attribute.
///
/// @param cluster the id of the cluster that replicates the folder
/// @param node the node that the folder belongs to
/// @param store the id of the state directory that belongs to the folder
/// @param state the path of that state directory, or empty if an older version wrote the marker
public record FolderMarker(UUID cluster, NodeId node, StoreId store, Optional<Path> state) {
    public static final String NAME = ".lockstep";
    static final String FILE = "marker";
    private static final String STAGED = "marker.new";
    private static final Pattern FORM =
            Pattern.compile("cluster (\\S+)\\s+node (\\S+)\\s+store (\\S+)(?:\\s+state (.+))?", Pattern.DOTALL);

    private static Path file(Path folder) {
        Path hidden = folder.resolve(NAME);
        return Files.isDirectory(hidden, LinkOption.NOFOLLOW_LINKS) ? hidden.resolve(FILE) : hidden;
    }

    /// Returns whether a directory has a folder marker, and is therefore the replicated folder of a node.
    public static boolean isIn(Path folder) {
        Path file = file(folder);
        if (Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS) && (file.endsWith(NAME) || !holdsStates(folder))) {
            return true;
        }
        try (NativeFolderRoot root = NativeFolderRoot.open(folder)) {
            return root.marker() != null;
        } catch (FolderException unreadable) {
            return false;
        }
    }

    public static boolean holdsStates(Path folder) {
        String[] names = folder.resolve(NAME).toFile().list();
        return names != null && !Set.of(FILE, STAGED, "staged", "history").containsAll(List.of(names));
    }

    /// Returns whether the state directory and the folder's marker name different nodes. The id of the state
    /// directory is not compared, because that id changes during a key rotation. If the marker or the node's
    /// identity file cannot be read, the result is false, and the node reports the error when it starts.
    public static boolean isOfAnotherNode(Path folder, Path state) {
        try {
            FolderMarker marker = read(folder).orElse(null);
            Identity found = Identity.read(state).orElse(null);
            return marker != null
                    && found != null
                    && !(marker.cluster().equals(found.cluster())
                            && marker.node().equals(found.self().node()));
        } catch (IOException unreadable) {
            return false;
        }
    }

    public static boolean isSameCluster(Path one, Path other) throws IOException {
        Optional<UUID> cluster = read(one).map(FolderMarker::cluster);
        return cluster.isPresent() && cluster.equals(read(other).map(FolderMarker::cluster));
    }

    /// @return empty if the folder has no marker
    /// @throws IOException if the marker cannot be read or parsed
    public static Optional<FolderMarker> read(Path folder) throws IOException {
        Path file = file(folder);
        if (Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
            return Optional.of(parse(new String(Files.readAllBytes(file), StandardCharsets.UTF_8), folder));
        }
        try (NativeFolderRoot root = NativeFolderRoot.open(folder)) {
            Bytes text = root.marker();
            return text == null ? Optional.empty() : Optional.of(parse(text.toUtf8(), folder));
        }
    }

    private static FolderMarker parse(String text, Path folder) throws IOException {
        Matcher found = FORM.matcher(text);
        try {
            if (found.find()) {
                return new FolderMarker(
                        UUID.fromString(found.group(1)),
                        new NodeId(found.group(2)),
                        new StoreId(found.group(3)),
                        Optional.ofNullable(found.group(4)).map(String::strip).map(Path::of));
            }
        } catch (IllegalArgumentException malformed) {
            // A malformed field is reported by the exception below.
        }
        throw new IOException("the marker of the folder " + folder + " is damaged. If this is the correct folder,"
                + " remove the marker and restart the node, which then prints the next step. To remove the marker,"
                + " run: " + removal(folder));
    }

    /// Returns whether an open folder has a marker. A marker in an extended attribute counts only if it names the
    /// same state directory as this object.
    boolean isOn(FolderRoot folder) throws FolderException {
        Bytes text = folder.marker();
        Matcher found = FORM.matcher(text == null ? "" : text.toUtf8());
        return text == null ? folder.isMarked() : found.find() && found.group(3).equals(store.value());
    }

    public boolean hasState() throws IOException {
        return state.isPresent()
                && Identity.read(state.get())
                        .filter(identity -> identity.self().store().equals(store))
                        .isPresent();
    }

    /// Writes this marker durably. Also writes a copy to the state directory, so that an administrator can
    /// restore a lost marker.
    void write(DurableFiles files, Path folder, Path state) throws IOException {
        files.write(copy(state), text());
        try (NativeFolderRoot root = NativeFolderRoot.open(folder);
                NativeFolderRoot home = NativeFolderRoot.open(state)) {
            write(root, home);
        }
    }

    /// Writes this marker durably. A marker file from an older version is removed only after the extended
    /// attribute is durable.
    void write(FolderRoot folder, FolderRoot state) throws IOException {
        try {
            folder.setMarker(text());
        } catch (FolderException refused) {
            writeFile(folder, state);
            return;
        }
        RelativePath file = file(folder);
        Stamp old = folder.stat(file);
        if (old != null && old.kind() == Kind.FILE) {
            folder.unlink(file);
        }
    }

    private static RelativePath file(FolderRoot folder) throws FolderException {
        Stamp hidden = folder.stat(FolderRoot.HIDDEN);
        boolean isDirectory = hidden != null && hidden.kind() == Kind.DIRECTORY;
        return isDirectory ? FolderRoot.HIDDEN.child(Name.of(FILE)) : FolderRoot.HIDDEN;
    }

    /// Writes the marker as a file. The file is written under a temporary name and then renamed, so that the
    /// marker appears atomically.
    private void writeFile(FolderRoot folder, FolderRoot state) throws IOException {
        RelativePath file = file(folder);
        FolderRoot from = file.depth() == 1 ? state : folder;
        RelativePath staged = (file.depth() == 1 ? RelativePath.ROOT : file.parent()).child(Name.of(STAGED));
        if (from.stat(staged) != null) {
            from.unlink(staged);
        }
        try (FileHandle handle = from.createExclusive(staged, 0644)) {
            handle.write(text().buffer(), 0);
            handle.fsync();
        }
        try {
            from.rename(staged, folder, file, RenameMode.REPLACE);
        } catch (FolderException refused) {
            refused.rethrowUnless(Errno.OTHER_DEVICE);
            if (folder.stat(file) != null) {
                folder.unlink(file);
            }
            folder.mkdir(FolderRoot.HIDDEN, 0700);
            writeFile(folder, state);
        }
        folder.fsyncDirectory(file.parent());
        folder.fsyncDirectory(RelativePath.ROOT);
    }

    private Bytes text() {
        return Bytes.utf8("# This folder is kept the same on several nodes by Lockstep. Do not remove this file.\n"
                + "cluster " + cluster + "\nnode " + node + "\nstore " + store + "\n"
                + state.map(path -> "state " + path + "\n").orElse(""));
    }

    public static Path copy(Path state) {
        return state.resolve(FILE);
    }

    public static void remove(Path folder) throws IOException {
        Path file = file(folder);
        if (Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
            Files.delete(file);
        } else if (isIn(folder)) {
            Files.getFileAttributeView(folder, UserDefinedFileAttributeView.class)
                    .delete("lockstep");
        }
    }

    public static String removal(Path folder) {
        Path file = file(folder);
        return Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
                ? "rm " + file
                : "setfattr -x user.lockstep " + folder;
    }

    /// Returns the shell commands that restore a lost marker as a file. At the next start, the node moves the
    /// marker into the extended attribute.
    ///
    /// If the state directory has no `staged` directory, the node keeps its staged (temporary) files inside the
    /// folder. In that case, the commands create [#NAME] as a directory.
    static String restoreCommand(Path folder, Path state) {
        Path hidden = folder.resolve(NAME);
        return Files.isDirectory(state.resolve("staged"))
                ? "cp " + copy(state) + " " + hidden
                : makeDirectory(hidden, state);
    }

    /// Returns the shell commands that move the staged files and the history from the state directory into the
    /// folder. This is necessary after the folder has moved to another file system.
    public static String moveIn(Path folder, Path state) {
        Path hidden = folder.resolve(NAME);
        return "rm -f " + hidden + " && " + makeDirectory(hidden, state) + " && mv " + state.resolve("staged") + " "
                + state.resolve("history") + " " + hidden;
    }

    private static String makeDirectory(Path hidden, Path state) {
        return "mkdir -p -m 700 " + hidden + " && cp " + copy(state) + " " + hidden.resolve(FILE);
    }
}

package dev.lockstep.disk.content;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.disk.content.read.OpenFile;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Stores all revisions of a growing file, such as a log file, in one shared file in the history. Each revision
/// is a prefix of the shared file. A symlink named `DIGEST.prefix` records each revision. The target text of the
/// symlink contains the name of the shared file and the length of the revision. Thread-safe.
final class Prefixes {
    private static final String SHARED = "grown-";
    private static final String SUFFIX = ".prefix";
    private static final Pattern TARGET = Pattern.compile("(" + SHARED + "[0-9a-f-]+) ([0-9]{1,18})");

    /// See [StoredFiles#historyDirectories]. A symlink is in the same directory as its shared file.
    private final List<Location> directories;
    /// The stat data that each shared history file had during the last [#forEach]. The key is the longest revision
    /// in that file.
    private final Map<Prefix, Stamp> longest = new LinkedHashMap<>();

    private record Prefix(Digest digest, Location file, long sizeBytes) {}

    Prefixes(List<Location> directories) {
        this.directories = directories;
    }

    /// Creates a symlink for each given revision, recording that the revision is a prefix of `file`. The file
    /// must already be durable. The symlinks are durable when this method returns.
    ///
    /// @param file the shared file, or a temporary file that becomes the shared file
    /// @return the location of the shared file in the history
    Location add(Location file, Stamp stamp, List<Content.File> contents) throws IOException {
        Location directory = directories.contains(file.directory()) ? file.directory() : directories.getFirst();
        FolderRoot root = directory.root();
        Location shared = file;
        synchronized (this) {
            if (!file.path().name().toString().startsWith(SHARED)) {
                shared = directory.child(Name.of(SHARED + "%x-%x".formatted(stamp.inode(), stamp.ctimeNanos())));
                root.rename(file.path(), root, shared.path(), RenameMode.REPLACE);
            }
            for (Content.File content : contents) {
                RelativePath link = link(directory, content.digest());
                root.unlinkIfThere(link);
                root.symlink(Bytes.utf8(shared.path().name() + " " + content.sizeBytes()), link);
            }
        }
        root.fsyncDirectory(directory.path());
        return shared;
    }

    boolean has(Digest digest) throws IOException {
        return find(digest) != null;
    }

    /// Opens a revision of a growing file without verifying it. Returns null if no shared history file begins
    /// with this revision.
    @Nullable
    OpenContent open(Digest digest) throws IOException {
        Prefix prefix = find(digest);
        return prefix == null
                ? null
                : new OpenFile(prefix.file().root().openRead(prefix.file().path()), prefix.sizeBytes(), null);
    }

    /// Returns the shared history file that stores this revision, if the revision fills the whole file. Returns
    /// null otherwise.
    @Nullable
    Location whole(Digest digest) throws IOException {
        Prefix prefix = find(digest);
        Stamp stamp = prefix == null ? null : stat(prefix.file());
        return prefix != null && stamp != null && stamp.sizeBytes() == prefix.sizeBytes() ? prefix.file() : null;
    }

    private @Nullable Prefix find(Digest digest) throws IOException {
        for (Location directory : directories) {
            Prefix prefix = find(directory, digest);
            if (prefix != null) {
                return prefix;
            }
        }
        return null;
    }

    private static @Nullable Prefix find(Location directory, Digest digest) throws IOException {
        Stamp link = directory.root().stat(link(directory, digest));
        if (link == null || link.kind() != Kind.SYMLINK) {
            return null;
        }
        Matcher target = TARGET.matcher(
                directory.root().readlink(link(directory, digest)).toUtf8());
        if (!target.matches()) {
            return null;
        }
        Prefix prefix = new Prefix(digest, directory.child(Name.of(target.group(1))), Long.parseLong(target.group(2)));
        Stamp file = stat(prefix.file());
        return file != null && file.sizeBytes() >= prefix.sizeBytes() ? prefix : null;
    }

    /// Passes each stored revision to the action once. All disk space of a shared file is attributed to the
    /// longest revision in that file. This method also removes dangling symlinks and unreferenced shared files.
    /// Memory use grows with the number of shared files, not with the number of revisions.
    synchronized void forEach(Consumer<OldContent> action) throws IOException {
        longest.clear();
        for (Location directory : directories) {
            forEach(directory, action);
        }
    }

    private void forEach(Location directory, Consumer<OldContent> action) throws IOException {
        List<Location> files = new ArrayList<>();
        Map<Location, Prefix> longestOfFile = new HashMap<>();
        directory.root().forEachItem(directory.path(), item -> {
            String name = item.name().toString();
            if (name.startsWith(SHARED)) {
                files.add(directory.child(item.name()));
            } else if (name.endsWith(SUFFIX) && StoredFiles.isContentName(name.replace(SUFFIX, ""))) {
                visit(directory, Digest.parse(name.replace(SUFFIX, "")), longestOfFile, action);
            }
            return true;
        });
        for (Location file : files) {
            Stamp stamp = stat(file);
            Prefix last = longestOfFile.get(file);
            if (stamp == null || last == null) {
                file.root().unlinkIfThere(file.path());
            } else {
                longest.put(last, stamp);
                action.accept(content(last, OldContent.diskBytes(stamp.sizeBytes()), stamp));
            }
        }
    }

    /// Compares this revision with the longest revision seen so far in the same shared history file. Passes the
    /// shorter revision to the action, and keeps the longer revision in `longestOfFile`.
    private void visit(
            Location directory, Digest digest, Map<Location, Prefix> longestOfFile, Consumer<OldContent> action)
            throws IOException {
        Prefix prefix = find(directory, digest);
        if (prefix == null) {
            directory.root().unlinkIfThere(link(directory, digest));
            return;
        }
        Prefix before = longestOfFile.get(prefix.file());
        Prefix shorter = before == null || before.sizeBytes() < prefix.sizeBytes()
                ? longestOfFile.put(prefix.file(), prefix)
                : prefix;
        Stamp link = shorter == null ? null : directory.root().stat(link(directory, shorter.digest()));
        if (shorter != null && link != null) {
            action.accept(content(shorter, 0, link));
        }
    }

    private OldContent content(Prefix prefix, long diskBytes, Stamp dating) {
        boolean isOuter = !prefix.file().directory().equals(directories.getFirst());
        return new OldContent(prefix.digest(), diskBytes, dating.ctimeNanos(), false, isOuter);
    }

    /// Removes a revision from the history. If it is the longest revision in its shared file, the file is deleted
    /// too. The file is kept, however, if it has grown since the last [#forEach].
    synchronized void remove(Digest digest) throws IOException {
        for (Location directory : directories) {
            Prefix prefix = find(directory, digest);
            Stamp listed = prefix == null ? null : longest.remove(prefix);
            if (prefix != null && listed != null && listed.equals(stat(prefix.file()))) {
                directory.root().unlinkIfThere(prefix.file().path());
            }
        }
        unlink(digest);
    }

    /// Removes only the symlink that records a revision. The data remains in the shared file until [#trim] is
    /// called.
    synchronized void unlink(Digest digest) throws IOException {
        for (Location directory : directories) {
            directory.root().unlinkIfThere(link(directory, digest));
        }
    }

    /// Truncates each shared file to the length of its longest remaining revision. Shared files without any
    /// revision are deleted. The caller must ensure that no shared file grows during this call.
    synchronized void trim() throws IOException {
        forEach(_ -> {});
        for (Map.Entry<Prefix, Stamp> one : longest.entrySet()) {
            Location shared = one.getKey().file();
            if (one.getKey().sizeBytes() < one.getValue().sizeBytes()) {
                try (FileHandle file = shared.root().openWrite(shared.path())) {
                    file.truncate(one.getKey().sizeBytes());
                }
            }
        }
    }

    private static @Nullable Stamp stat(Location file) throws IOException {
        return file.root().stat(file.path());
    }

    private static RelativePath link(Location directory, Digest digest) {
        return directory.path().child(Name.of(digest + SUFFIX));
    }
}

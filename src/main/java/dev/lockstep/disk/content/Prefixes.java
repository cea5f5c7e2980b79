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
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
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

    private final FolderRoot state;
    private final RelativePath history;
    /// The stat data that each shared history file had during the last [#forEach]. The key is the digest of the
    /// longest revision in that file.
    private final Map<Digest, Stamp> longest = new HashMap<>();

    private record Prefix(Digest digest, RelativePath file, long sizeBytes) {}

    Prefixes(FolderRoot state, RelativePath history) {
        this.state = state;
        this.history = history;
    }

    /// Creates a symlink for each given revision, recording that the revision is a prefix of `file`. The file
    /// must already be durable. The symlinks are durable when this method returns.
    ///
    /// @param file the shared file; it is moved into the history if it is not there yet
    /// @return the path of the shared file in the history
    RelativePath add(RelativePath file, Stamp stamp, List<Content.File> contents) throws IOException {
        RelativePath shared = file;
        synchronized (this) {
            if (!file.parent().equals(history)) {
                shared = history.child(Name.of(SHARED + "%x-%x".formatted(stamp.inode(), stamp.ctimeNanos())));
                state.rename(file, state, shared, RenameMode.REPLACE);
            }
            for (Content.File content : contents) {
                state.unlinkIfThere(link(content.digest()));
                state.symlink(Bytes.utf8(shared.name() + " " + content.sizeBytes()), link(content.digest()));
            }
        }
        state.fsyncDirectory(history);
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
        return prefix == null ? null : new OpenFile(state.openRead(prefix.file()), prefix.sizeBytes(), null);
    }

    /// Returns the path of the shared history file that stores this revision, if the revision fills the whole
    /// file. Returns null otherwise.
    @Nullable
    RelativePath whole(Digest digest) throws IOException {
        Prefix prefix = find(digest);
        Stamp stamp = prefix == null ? null : state.stat(prefix.file());
        return prefix != null && stamp != null && stamp.sizeBytes() == prefix.sizeBytes() ? prefix.file() : null;
    }

    private @Nullable Prefix find(Digest digest) throws IOException {
        Stamp link = state.stat(link(digest));
        Matcher target = TARGET.matcher(
                link == null || link.kind() != Kind.SYMLINK
                        ? ""
                        : state.readlink(link(digest)).toUtf8());
        if (!target.matches()) {
            return null;
        }
        Prefix prefix = new Prefix(digest, history.child(Name.of(target.group(1))), Long.parseLong(target.group(2)));
        Stamp file = state.stat(prefix.file());
        return file != null && file.sizeBytes() >= prefix.sizeBytes() ? prefix : null;
    }

    /// Passes each stored revision to the action once. All disk space of a shared file is attributed to the
    /// longest revision in that file. This method also removes dangling symlinks and unreferenced shared files.
    /// Memory use grows with the number of shared files, not with the number of revisions.
    synchronized void forEach(Consumer<OldContent> action) throws IOException {
        Set<RelativePath> files = new HashSet<>();
        Map<RelativePath, Prefix> longestOfFile = new HashMap<>();
        state.forEachItem(history, item -> {
            String name = item.name().toString();
            if (name.startsWith(SHARED)) {
                files.add(history.child(item.name()));
            } else if (name.endsWith(SUFFIX) && StoredFiles.isContentName(name.replace(SUFFIX, ""))) {
                visit(Digest.parse(name.replace(SUFFIX, "")), longestOfFile, action);
            }
            return true;
        });
        longest.clear();
        for (RelativePath file : files) {
            Stamp stamp = state.stat(file);
            Prefix last = longestOfFile.get(file);
            if (stamp == null || last == null) {
                state.unlinkIfThere(file);
            } else {
                longest.put(last.digest(), stamp);
                action.accept(new OldContent(
                        last.digest(), OldContent.diskBytes(stamp.sizeBytes()), stamp.ctimeNanos(), false));
            }
        }
    }

    /// Compares this revision with the longest revision seen so far in the same shared history file. Passes the
    /// shorter revision to the action, and keeps the longer revision in `longestOfFile`.
    private void visit(Digest digest, Map<RelativePath, Prefix> longestOfFile, Consumer<OldContent> action)
            throws IOException {
        Prefix prefix = find(digest);
        if (prefix == null) {
            state.unlinkIfThere(link(digest));
            return;
        }
        Prefix before = longestOfFile.get(prefix.file());
        Prefix shorter = before == null || before.sizeBytes() < prefix.sizeBytes()
                ? longestOfFile.put(prefix.file(), prefix)
                : prefix;
        Stamp link = shorter == null ? null : state.stat(link(shorter.digest()));
        if (shorter != null && link != null) {
            action.accept(new OldContent(shorter.digest(), 0, link.ctimeNanos(), false));
        }
    }

    /// Removes a revision from the history. If it is the longest revision in its shared file, the file is deleted
    /// too. The file is kept, however, if it has grown since the last [#forEach].
    synchronized void remove(Digest digest) throws IOException {
        Prefix prefix = find(digest);
        Stamp listed = longest.remove(digest);
        if (prefix != null && listed != null && listed.equals(state.stat(prefix.file()))) {
            state.unlinkIfThere(prefix.file());
        }
        state.unlinkIfThere(link(digest));
    }

    /// Removes only the symlink that records a revision. The data remains in the shared file until [#trim] is
    /// called.
    synchronized void unlink(Digest digest) throws IOException {
        state.unlinkIfThere(link(digest));
    }

    /// Truncates each shared file to the length of its longest remaining revision. Shared files without any
    /// revision are deleted. The caller must ensure that no shared file grows during this call.
    synchronized void trim() throws IOException {
        forEach(_ -> {});
        for (Map.Entry<Digest, Stamp> one : new TreeMap<>(longest).entrySet()) {
            Prefix prefix = find(one.getKey());
            if (prefix != null && prefix.sizeBytes() < one.getValue().sizeBytes()) {
                try (FileHandle file = state.openWrite(prefix.file())) {
                    file.truncate(prefix.sizeBytes());
                }
            }
        }
    }

    private RelativePath link(Digest digest) {
        return history.child(Name.of(digest + SUFFIX));
    }
}

package dev.lockstep.disk.content;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.read.FileDigests;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.disk.content.read.OpenFile;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.IndexRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.InstantSource;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Copies of files whose changes are undone, by their paths: `undone/TIME/PATH` in the state directory. A new directory
/// is begun when a path is kept a second time. Only an administrator removes them, by hand, by a setting or by
/// an erasure.
///
/// Of a large file that begins with its base revision, only the added bytes are copied, to `PATH.added-after-N`, where
/// N is the size of the base. A large file that grows on before it is undone continues its copy. Thread-safe.
public final class UndoneFiles {
    public static final RelativePath DIRECTORY = RelativePath.of("undone");

    private static final String ADDED = ".added-after-";

    /// Left free for the log and the stores.
    private static final long RESERVE_BYTES = 128L << 20;

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd_HH.mm.ss", Locale.ROOT).withZone(ZoneId.systemDefault());

    private final FolderRoot folder;
    private final FolderRoot state;
    private final InstantSource clock;
    private final UndoneIndex index;
    private final UnsentLines unsent;
    private final UndoneUse use;
    private @Nullable RelativePath current;

    /// A file or symlink that a program has written.
    ///
    /// @param path        where it is in the folder
    /// @param historyPath the path of its line in the history, and of its copy
    /// @param base        the committed revision that it was made from; null if there is none
    /// @param earlier     the version of the same file that was kept last, if that is not undone yet; else null
    public record Written(
            RelativePath path,
            RelativePath historyPath,
            IndexRecord observed,
            @Nullable Content base,
            @Nullable Content earlier) {}

    /// @param contents serves the copies from now on
    /// @param clock    names the directories
    public UndoneFiles(FolderRoot folder, FolderRoot state, ContentStore contents, InstantSource clock)
            throws IOException {
        this.folder = folder;
        this.state = state;
        this.clock = clock;
        this.index = new UndoneIndex(state);
        this.unsent = new UnsentLines(state);
        this.use = new UndoneUse(state, index, contents);
        contents.undone().readFrom(state, index);
    }

    public UnsentLines unsent() {
        return unsent;
    }

    public UndoneUse use() {
        return use;
    }

    /// Like [#keep(Written)], and queues the line for the history. An erasure sees both or neither.
    public boolean keep(Written written, Bytes line) throws IOException {
        synchronized (index) {
            boolean isKept = keep(written);
            if (isKept) {
                unsent.add(line);
            }
            return isKept;
        }
    }

    public ErasableCopies erasable() {
        return new ErasableCopies(state, index, unsent, use);
    }

    /// The path in the folder from which a copy was made, and the one that it is if the copy has only added bytes.
    static Stream<RelativePath> origins(RelativePath copy) {
        RelativePath path = new RelativePath(copy.names().subList(Math.min(2, copy.depth()), copy.depth()));
        Bytes name = copy.name().bytes();
        int added = new String(name.unsafeArray(), StandardCharsets.ISO_8859_1).lastIndexOf(ADDED);
        boolean hasSuffix =
                added > 0 && !path.isRoot() && !name.slice(0, added).toUtf8().matches("\\.\\.?");
        return hasSuffix ? Stream.of(path, path.parent().child(new Name(name.slice(0, added)))) : Stream.of(path);
    }

    /// Copies a file or symlink of the folder. Durable on return; may take long.
    ///
    /// @return false if it is no longer as it was observed
    public boolean keep(Written written) throws IOException {
        synchronized (index) {
            try {
                return isAsObserved(written) && copy(written);
            } catch (IOException failure) {
                if (isAsObserved(written)) {
                    throw failure;
                }
                return false;
            }
        }
    }

    private boolean isAsObserved(Written written) throws IOException {
        Stamp now = folder.stat(written.path());
        return now != null && now.isUnchangedSince(written.observed().stamp());
    }

    private boolean copy(Written written) throws IOException {
        switch (written.observed().content()) {
            case Content.File content -> {
                try (FileHandle from = folder.openRead(written.path())) {
                    return copy(written, content, from);
                }
            }
            case Content.Symlink(Bytes target) -> {
                RelativePath copy = free(written.historyPath(), 0);
                state.symlink(target, copy);
                state.fsyncDirectory(copy.parent());
                use.added(1, target.size());
                return true;
            }
            case Content.Directory() -> throw new IllegalArgumentException("directories are not kept");
        }
    }

    private boolean copy(Written written, Content.File content, FileHandle from) throws IOException {
        UndoneIndex.Copy earlier = continuable(written);
        Rest rest = earlier == null ? null : Rest.after(earlier.content(), content, from);
        if (earlier != null && rest != null) {
            return append(written, earlier, rest);
        }
        rest = content.inlineBytes() == 0
                        && written.base() instanceof Content.File base
                        && addedName(written.historyPath(), base).size() <= Name.BYTES_MAX
                ? Rest.after(base, content, from)
                : null;
        Content.File base = rest == null ? null : rest.beginning();
        RelativePath path =
                free(copyPath(written.historyPath(), base), rest == null ? content.sizeBytes() : rest.sizeBytes());
        boolean isKept = false;
        try (FileHandle to =
                state.createExclusive(path, written.observed().attributes().mode())) {
            boolean isRight = rest == null ? copyWhole(from, content, to) : rest.copyTo(to, 0);
            if (isRight) {
                finish(written, to, new UndoneIndex.Copy(content, path, base));
                use.added(1, to.stamp().sizeBytes());
                isKept = true;
            }
            return isKept;
        } finally {
            if (!isKept) {
                state.unlinkIfThere(path);
            }
        }
    }

    private static boolean copyWhole(FileHandle from, Content.File content, FileHandle to) throws IOException {
        return from.copyTo(to, content.sizeBytes()) == content.sizeBytes()
                && FileDigests.of(to, content.sizeBytes()).equals(content.digest());
    }

    /// The copy of the earlier version, if that is large, has the same path, and may be written to.
    private UndoneIndex.@Nullable Copy continuable(Written written) throws IOException {
        UndoneIndex.Copy copy = written.earlier() instanceof Content.File earlier && earlier.inlineBytes() == 0
                ? index.find(earlier.digest())
                : null;
        if (copy == null || copy.ownBytes() == 0) {
            return null;
        }
        Stamp stamp = state.stat(copy.path());
        List<Name> names = copy.path().names();
        boolean isOwn = stamp != null
                && stamp.sizeBytes() == copy.ownBytes()
                && stamp.links() == 1
                && (stamp.mode() & 0200) != 0
                && stamp.mode() == written.observed().attributes().mode();
        boolean isNameValid = copy.base() == null
                || addedName(written.historyPath(), copy.base()).size() <= Name.BYTES_MAX;
        return isOwn
                        && isNameValid
                        && names.subList(2, names.size())
                                .equals(copyPath(written.historyPath(), copy.base())
                                        .names())
                ? copy
                : null;
    }

    private boolean append(Written written, UndoneIndex.Copy earlier, Rest rest) throws IOException {
        requireRoom(rest.sizeBytes());
        try (FileHandle to = state.openAppend(earlier.path())) {
            if (!rest.copyTo(to, earlier.ownBytes())) {
                to.truncate(earlier.ownBytes());
                return false;
            }
            finish(written, to, new UndoneIndex.Copy(rest.content(), earlier.path(), earlier.base()));
            use.added(0, rest.sizeBytes());
            return true;
        }
    }

    private void finish(Written written, FileHandle file, UndoneIndex.Copy copy) throws IOException {
        file.setMtime(written.observed().attributes().mtimeNanos());
        file.fsync();
        state.fsyncDirectory(copy.path().parent());
        index.add(copy);
    }

    /// The bytes of a file after a beginning that is another content.
    ///
    /// @param digester has read the beginning
    private record Rest(Content.File beginning, Content.File content, OpenContent source, MessageDigest digester) {
        /// @return null if the file has another beginning, or nothing after it
        static @Nullable Rest after(Content.File beginning, Content.File content, FileHandle file) throws IOException {
            if (beginning.sizeBytes() == 0 || beginning.sizeBytes() >= content.sizeBytes()) {
                return null;
            }
            OpenContent source = new OpenFile(file, content.sizeBytes(), null);
            MessageDigest digester = Digest.digester();
            source.read(0, beginning.sizeBytes(), digester::update);
            return Digest.finish(Digest.continuing(digester)).equals(beginning.digest())
                    ? new Rest(beginning, content, source, digester)
                    : null;
        }

        long sizeBytes() {
            return content.sizeBytes() - beginning.sizeBytes();
        }

        /// @return whether the beginning and the copied bytes are the content
        boolean copyTo(FileHandle target, long offset) throws IOException {
            AtomicLong at = new AtomicLong(offset);
            source.read(beginning.sizeBytes(), content.sizeBytes(), bytes -> {
                digester.update(bytes.duplicate());
                target.write(bytes, at.getAndAdd(bytes.remaining()));
            });
            return Digest.finish(digester).equals(content.digest());
        }
    }

    // --- names ---

    private static RelativePath copyPath(RelativePath path, Content.@Nullable File base) {
        return base == null ? path : path.parent().child(new Name(addedName(path, base)));
    }

    private static Bytes addedName(RelativePath path, Content.File base) {
        Bytes name = path.name().bytes();
        Bytes suffix = Bytes.utf8(ADDED + base.sizeBytes());
        return Bytes.wrap(ByteBuffer.allocate(name.size() + suffix.size())
                .put(name.buffer())
                .put(suffix.buffer())
                .array());
    }

    private void requireRoom(long bytes) throws IOException {
        if (state.freeSpace().availableBytes() - bytes < RESERVE_BYTES) {
            throw new IOException("no room for a copy in " + state.location().resolve(DIRECTORY.toString()));
        }
    }

    /// A free name for a copy, in a directory that exists.
    private RelativePath free(RelativePath path, long bytes) throws IOException {
        requireRoom(bytes);
        RelativePath top = current;
        if (top == null || state.stat(top) == null || isTaken(top, path)) {
            String time = TIME.format(clock.instant());
            top = DIRECTORY.child(Name.of(time));
            for (int count = 2; state.stat(top) != null; count++) {
                top = DIRECTORY.child(Name.of(time + "_" + count));
            }
            current = top;
        }
        RelativePath copy = below(top, path);
        makeDirectory(state, copy.parent());
        return copy;
    }

    /// Whether the name is taken, or a file has the name of a directory above it.
    private boolean isTaken(RelativePath top, RelativePath path) throws IOException {
        for (RelativePath at = path; !at.isRoot(); at = at.parent()) {
            Stamp there = state.stat(below(top, at));
            if (there != null) {
                return at.equals(path) || there.kind() != Kind.DIRECTORY;
            }
        }
        return false;
    }

    private static RelativePath below(RelativePath top, RelativePath path) {
        return new RelativePath(
                Stream.concat(top.names().stream(), path.names().stream()).toList());
    }

    /// Durable on return.
    static void makeDirectory(FolderRoot state, RelativePath directory) throws IOException {
        if (!directory.isRoot() && state.stat(directory) == null) {
            makeDirectory(state, directory.parent());
            state.mkdir(directory, 0700);
            state.fsyncDirectory(directory.parent());
        }
    }
}

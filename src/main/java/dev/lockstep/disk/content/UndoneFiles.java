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

/// Saves a backup copy of a locally changed file before the change is reverted ("undone"). The copy is stored as
/// `undone/TIME/PATH` in the state directory. If the same path is saved a second time, a new `TIME` directory is
/// started. Copies are only removed at an administrator's request: by hand, through the setting `undone-age`, or
/// by `lockstep erase`.
///
/// If the change only appended to a large file, only the appended bytes are copied. The committed revision that
/// precedes these bytes is called the "base". Such a copy is named `PATH.added-after-N`, where N is the size of
/// the base. If a large file grows further before it is reverted, the existing copy is extended. Thread-safe.
public final class UndoneFiles {
    public static final RelativePath DIRECTORY = RelativePath.of("undone");

    private static final String ADDED = ".added-after-";

    /// The disk space that copies must leave free for the log and the databases.
    private static final long RESERVE_BYTES = 128L << 20;

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd_HH.mm.ss", Locale.ROOT).withZone(ZoneId.systemDefault());

    private final FolderRoot folder;
    private final ContentStore contents;
    private final FolderRoot state;
    private final InstantSource clock;
    private final UndoneIndex index;
    private final UnsentRecords unsent;
    private final UndoneUsage use;
    private @Nullable RelativePath current;

    /// A file or symlink that an application has written.
    ///
    /// @param path the current path of the file in the folder
    /// @param historyPath the path to use for the history record and for the backup copy
    /// @param base the committed revision that the application modified, or null if there is none
    /// @param earlier an earlier local version of the file that already has a backup copy but has not been
    ///     reverted yet; null if there is none
    public record Written(
            RelativePath path,
            RelativePath historyPath,
            IndexRecord observed,
            @Nullable Content base,
            @Nullable Content earlier) {}

    /// Opens the backup copies that are stored in the state directory.
    ///
    /// @param contents the store through which the copies become readable by digest
    /// @param clock provides the time for the directory names
    public UndoneFiles(FolderRoot folder, FolderRoot state, ContentStore contents, InstantSource clock)
            throws IOException {
        this.folder = folder;
        this.contents = contents;
        this.state = state;
        this.clock = clock;
        this.index = new UndoneIndex(state);
        this.unsent = new UnsentRecords(state);
        this.use = new UndoneUsage(state, index, contents);
        contents.undone().readFrom(state, index);
    }

    public UnsentRecords unsent() {
        return unsent;
    }

    public UndoneUsage use() {
        return use;
    }

    /// Like [#keep(Written)], but also queues `line`, the history record that describes the backup copy. Both
    /// steps happen under one lock, so a concurrent `lockstep erase` never sees the copy without the record.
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

    /// Returns the possible original paths of a backup copy. If the name contains `.added-after-`, there are two
    /// candidates. This class may have added that suffix, or the original name may already have had it.
    static Stream<RelativePath> origins(RelativePath copy) {
        RelativePath path = new RelativePath(copy.names().subList(Math.min(2, copy.depth()), copy.depth()));
        Bytes name = copy.name().bytes();
        int added = new String(name.unsafeArray(), StandardCharsets.ISO_8859_1).lastIndexOf(ADDED);
        boolean hasSuffix =
                added > 0 && !path.isRoot() && !name.slice(0, added).toUtf8().matches("\\.\\.?");
        return hasSuffix ? Stream.of(path, path.parent().child(new Name(name.slice(0, added)))) : Stream.of(path);
    }

    /// Makes a backup copy of a file or symlink in the folder. This can take a long time. The copy is durable
    /// when this method returns.
    ///
    /// @return false if the file has changed since it was observed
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
        return !written.observed().kind().isContentInFile()
                || (now != null && now.isUnchangedSince(written.observed().stamp()));
    }

    private boolean copy(Written written) throws IOException {
        switch (written.observed().content()) {
            case Content.File content -> {
                try (FileHandle from = written.observed().kind().isContentInFile()
                        ? folder.openRead(written.path())
                        : contents.images().open(content)) {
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
            case Content.Directory() -> throw new IllegalArgumentException("a directory cannot be copied");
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
        Content.File base = rest == null ? null : rest.beginning;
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

    /// Returns the backup copy of the file's previous version, if that copy can be extended with the new bytes.
    /// Returns null otherwise. The copy must be large, must belong to the same path, and must be writable.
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
        requireFreeSpace(rest.sizeBytes());
        try (FileHandle to = state.openAppend(earlier.path())) {
            if (!rest.copyTo(to, earlier.ownBytes())) {
                to.truncate(earlier.ownBytes());
                return false;
            }
            finish(written, to, new UndoneIndex.Copy(rest.content, earlier.path(), earlier.base()));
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

    /// The bytes that were appended to a file since an earlier version, `beginning`.
    private static final class Rest {
        private final Content.File beginning;
        private final Content.File content;
        private final OpenContent source;
        private final MessageDigest digester;

        /// @param digester the hash state after the bytes of `beginning`
        Rest(Content.File beginning, Content.File content, OpenContent source, MessageDigest digester) {
            this.beginning = beginning;
            this.content = content;
            this.source = source;
            this.digester = digester;
        }

        /// Returns the bytes of the file that follow `beginning`. Returns null if the file does not start with
        /// `beginning`, or if no bytes follow.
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

        /// Copies the appended bytes, and returns whether `beginning` followed by these bytes matches the
        /// digest of `content`.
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

    private void requireFreeSpace(long bytes) throws IOException {
        if (state.freeSpace().availableBytes() - bytes < RESERVE_BYTES) {
            throw new IOException("not enough free space to save a copy of a reverted file in "
                    + state.location().resolve(DIRECTORY.toString()));
        }
    }

    /// Returns an unused path for a backup copy, and creates its parent directories.
    private RelativePath free(RelativePath path, long bytes) throws IOException {
        requireFreeSpace(bytes);
        RelativePath top = current;
        if (top == null || state.stat(top) == null || isTaken(top, path)) {
            String time = TIME.format(clock.instant());
            top = DIRECTORY.child(Name.of(time));
            for (int count = 2; state.stat(top) != null; count++) {
                top = DIRECTORY.child(Name.of(time + "_" + count));
            }
            current = top;
        }
        RelativePath copy = top.resolve(path);
        makeDirectory(state, copy.parent());
        return copy;
    }

    /// Returns whether the path already exists below `top`, or whether a file is in the way of one of its parent
    /// directories.
    private boolean isTaken(RelativePath top, RelativePath path) throws IOException {
        for (RelativePath at = path; !at.isRoot(); at = at.parent()) {
            Stamp there = state.stat(top.resolve(at));
            if (there != null) {
                return at.equals(path) || there.kind() != Kind.DIRECTORY;
            }
        }
        return false;
    }

    /// Creates a directory and its missing parents. They are durable when this method returns.
    static void makeDirectory(FolderRoot state, RelativePath directory) throws IOException {
        if (!directory.isRoot() && state.stat(directory) == null) {
            makeDirectory(state, directory.parent());
            state.mkdir(directory, 0700);
            state.fsyncDirectory(directory.parent());
        }
    }
}

package dev.lockstep.disk.content;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.chunks.KnownChunks;
import dev.lockstep.disk.content.read.FileDigests;
import dev.lockstep.disk.content.read.JoinedContent;
import dev.lockstep.disk.content.read.OpenBytes;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.disk.content.read.OpenFile;
import dev.lockstep.disk.content.space.AvailableSpace;
import dev.lockstep.disk.content.space.InsufficientSpace;
import dev.lockstep.disk.content.space.RefusedContents;
import dev.lockstep.disk.content.space.Reservations;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.index.FolderIndex;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Stores file contents on this node and looks them up by digest. The content of a file can be in memory, in the
/// staging directory, in the replicated folder or in the history. The package description explains these
/// locations. Thread-safe.
public final class ContentStore {
    public static final RelativePath STAGED = RelativePath.ROOT.child(Name.of("staged"));
    public static final RelativePath HISTORY = RelativePath.ROOT.child(Name.of("history"));

    private final FolderRoot state;
    private final Optional<OuterHistory> outer;
    private final StoredFiles files;
    private final FolderContents inFolder;
    private final InlineContents inline = new InlineContents();
    private final PartialDownloads partialDownloads;
    private final OldContents old;
    private final Prefixes prefixes;
    private final GrowingCopies growing;
    private final ErasableContents erasable;
    private final UndoneContents undone = new UndoneContents(this);
    private final Reservations reservations;
    private final RefusedContents refused;
    private final KnownChunks knownChunks = new KnownChunks();
    private final UnheldContents lost = new UnheldContents();

    private final CopyLeases leases = new CopyLeases();
    private final StagedContents staged;

    /// Creates a store that keeps its files in the directories `staged` and `history` below `state`.
    ///
    /// @param state the directory below which the files are kept. This is normally the state directory. It is the
    ///     replicated folder if the state directory is on another file system
    public ContentStore(
            FolderRoot state,
            RelativePath staged,
            RelativePath history,
            FolderRoot folder,
            FolderIndex index,
            InstantSource clock) {
        this(state, staged, history, Optional.empty(), folder, index, clock);
    }

    /// @param outside the existing directory of the [OuterHistory], if `state` is the replicated folder
    public ContentStore(
            FolderRoot state,
            RelativePath staged,
            RelativePath history,
            Optional<Location> outside,
            FolderRoot folder,
            FolderIndex index,
            InstantSource clock) {
        this.state = state;
        this.outer = outside.map(OuterHistory::new);
        this.reservations = new Reservations(state);
        this.refused = new RefusedContents(clock);
        this.inFolder = new FolderContents(folder, index, inline);
        this.partialDownloads = new PartialDownloads(state, staged);
        this.files = new StoredFiles(state, staged, history, outer, partialDownloads);
        this.prefixes = new Prefixes(files.historyDirectories());
        this.old = new OldContents(state, history, outer, files, prefixes, clock);
        this.staged = new StagedContents(state, staged, files, inFolder, old, leases);
        this.growing = new GrowingCopies(
                outer,
                folder,
                index,
                prefixes,
                reservations,
                () -> new Location(state, files.partPath("growing"), false));
        this.erasable = new ErasableContents(this, new Location(state, staged, false), folder, prefixes);
    }

    /// Returns the history in the state directory, if this store keeps its files inside the folder.
    public Optional<OuterHistory> outer() {
        return outer;
    }

    /// Creates the task that fills the [#outer] history, if there is one.
    public Optional<HistoryMover> mover() {
        return outer.map(one -> new HistoryMover(files.historyDirectories().getFirst(), one, files, old));
    }

    public ErasableContents erasable() {
        return erasable;
    }

    /// Returns the in-memory cache of small file contents, which may not be on disk yet.
    public InlineContents inline() {
        return inline;
    }

    public StagedContents staged() {
        return staged;
    }

    public StoredFiles files() {
        return files;
    }

    public FolderContents inFolder() {
        return inFolder;
    }

    public PartialDownloads partialDownloads() {
        return partialDownloads;
    }

    public GrowingCopies growing() {
        return growing;
    }

    public DatabaseImages images() {
        return new DatabaseImages(state, this, reservations);
    }

    public OldContents old() {
        return old;
    }

    public UndoneContents undone() {
        return undone;
    }

    public KnownChunks knownChunks() {
        return knownChunks;
    }

    public RefusedContents refused() {
        return refused;
    }

    public CopyLeases leases() {
        return leases;
    }

    public UnheldContents lost() {
        return lost;
    }

    /// Keeps directories open for the calling thread until the result is closed. This speeds up a long sequence
    /// of calls. See [FolderRoot#stay].
    public HeldDirectories stay() {
        FolderRoot.DirectoryCacheScope own = state.stay();
        FolderRoot.DirectoryCacheScope folder = inFolder.stay();
        return () -> {
            folder.close();
            own.close();
        };
    }

    // --- staged ---

    /// Writes the content of a small file to the staging directory. The file becomes durable with the next sync
    /// of the file system.
    public void stage(Digest digest, Bytes content) throws IOException {
        if (staged.has(digest)) {
            return;
        }
        RelativePath part = writePart(digest, content);
        state.rename(part, state, files.stagedPath(digest), RenameMode.REPLACE);
        files.remember(digest, state.stat(files.stagedPath(digest)));
    }

    /// Writes the bytes to a new temporary file and returns its path. If the write fails, the file is removed.
    private RelativePath writePart(Digest digest, Bytes content) throws IOException {
        RelativePath part = files.partPath(digest);
        try (FileHandle file = state.createExclusive(part, 0600)) {
            file.write(content.buffer(), 0);
            return part;
        } catch (IOException failure) {
            state.unlinkIfThere(part);
            throw failure;
        }
    }

    /// Returns a receiver that writes the content of a file sequentially into the directory `staged`. If the disk
    /// is full, this method blocks while old versions are pruned. The node's control loop must therefore not call
    /// this method.
    ///
    /// @throws InsufficientSpace if the disk has too little free space for the content
    public Receiver receive(Content.File content, Reservations.DataSize data) throws IOException {
        return receive(content, files::stagedPath, reservations.pruning().of(content, 0, data));
    }

    /// Like [#receive(Content.File, Reservations.DataSize)], for a file that is not expected to be sparse.
    public Receiver receive(Content.File content) throws IOException {
        return receive(content, content::sizeBytes);
    }

    /// Like [#receive(Content.File)], for a file whose digest and size are not known yet.
    public Receiver receiveUnknown() throws IOException {
        return receive(null, files::stagedPath, reservations.pruning());
    }

    /// Resumes an interrupted download. The caller must supply the remaining bytes, starting at the offset
    /// [Receiver#received].
    ///
    /// @return null if there is no partial download of the content
    public @Nullable Receiver resume(Content.File content, Reservations.DataSize data) throws IOException {
        long begunBytes = partialDownloads.bytes(content);
        if (begunBytes == 0) {
            return null;
        }
        Receiver receiver =
                receive(content, files::stagedPath, reservations.pruning().of(content, begunBytes, data), part -> {
                    partialDownloads.take(content.digest(), part);
                    return state.openWrite(part);
                });
        try {
            receiver.resume(begunBytes);
            return receiver;
        } catch (IOException unreadable) {
            receiver.close();
            throw unreadable;
        }
    }

    private Receiver receive(
            Content.@Nullable File expected,
            Function<Digest, RelativePath> target,
            Reservations.Reservation reservation)
            throws IOException {
        return receive(expected, target, reservation, part -> state.createExclusive(part, 0600));
    }

    private Receiver receive(
            Content.@Nullable File expected,
            Function<Digest, RelativePath> target,
            Reservations.Reservation reservation,
            Io.Function<RelativePath, FileHandle> opening)
            throws IOException {
        RelativePath part = files.partPath(expected == null ? "upload" : expected.digest());
        try {
            if (expected != null) {
                refused.requireDue(expected.digest());
            }
            Receiver.Finished finished = digest -> {
                refused.stored(digest);
                files.remember(digest, state.stat(target.apply(digest)));
            };
            return new Receiver(
                    refused.write(expected, () -> opening.apply(part)),
                    new Location(state, part, false),
                    target,
                    expected,
                    new Receiver.Remains(partialDownloads, refused),
                    finished,
                    reservation);
        } catch (IOException failure) {
            reservation.close();
            throw failure;
        }
    }

    /// Sets the callback that frees disk space when a file does not fit on the disk.
    public void setReclaimer(AvailableSpace.Reclaimer maker) {
        reservations.setReclaimer(maker);
    }

    /// Returns the free space of the disk that holds the staging directory.
    public AvailableSpace room() throws IOException {
        return reservations.room();
    }

    /// Returns whether this number of bytes fits on the disk. This method may block while old versions are
    /// pruned, so the control loop must not call it.
    public boolean hasRoom(long bytes) throws IOException {
        return reservations.hasRoom(bytes);
    }

    /// Returns whether other programs have used up most of the disk space that is reserved for the Raft log.
    public boolean isLogAtRisk() throws IOException {
        return Reservations.isSpareTaken(room());
    }

    /// Returns whether this number of bytes fits on the disk without pruning old versions. The space reserved for
    /// the Raft log is treated as unavailable.
    public boolean fits(long bytes) throws IOException {
        try (var _ = reservations.free().add(bytes)) {
            return true;
        } catch (InsufficientSpace full) {
            return false;
        }
    }

    /// Copies file data that this node already has into the staging directory, and makes the copy durable. The
    /// copy is needed because the original could disappear: a user may overwrite a file in the folder, and a file
    /// in the history may be pruned.
    ///
    /// @throws IOException if this node does not have the content
    public void stagePrivately(Content.File content) throws IOException {
        if (staged.syncIfPresent(content.digest())) {
            return;
        }
        try (Receiver receiver = receiveOwn(content)) {
            if (receiver == null) {
                throw new IOException("this node does not have the file content with the digest " + content.digest());
            }
            receiver.finish();
        }
    }

    /// Stores a new revision of a growing file, such as a log file. Only the new bytes are appended to this
    /// node's private copy of the file. This node must already have the data of the new revision. See
    /// [GrowingCopies#stage].
    public boolean stageGrown(Content.File content, RelativePath path) {
        return growing.stage(content, path, (from, to, sink) -> {
            try (OpenContent source = open(content.digest(), ContentCheck.BY_CALLER)) {
                if (source == null) {
                    throw new IOException(
                            "this node does not have the file content with the digest " + content.digest());
                }
                source.read(from, to, sink);
            }
        });
    }

    /// Copies file data that this node already has into a new receiver. Unlike [#stagePrivately], this method
    /// leaves the call of [Receiver#finish] to the caller.
    ///
    /// @return null if this node does not have the content
    public @Nullable Receiver receiveOwn(Content.File content) throws IOException {
        try (OpenContent source = open(content.digest(), ContentCheck.BY_CALLER)) {
            if (source == null) {
                return null;
            }
            Receiver receiver = receive(content, source::dataBytes);
            boolean isCopied = false;
            try {
                receiver.copy(source);
                isCopied = true;
                return receiver;
            } finally {
                if (!isCopied) {
                    receiver.close();
                }
            }
        }
    }

    // --- history ---

    /// Writes the content of a small file to the history, unless the history already has that content.
    public void keepHistory(Digest digest, Bytes content) throws IOException {
        if (files.findOld(digest) != null) {
            return;
        }
        RelativePath part = writePart(digest, content);
        FailPoint.HISTORY_WRITTEN.reach();
        state.rename(part, state, files.historyPath(digest), RenameMode.REPLACE);
    }

    /// Writes verified contents to the history, and makes them durable together.
    public void keepHistoryDurably(Collection<Bytes> contents) throws IOException {
        List<Receiver> receivers = new ArrayList<>();
        try (var _ = stay()) {
            for (Bytes content : contents) {
                receivers.add(receiveHistory(new Content.File(Digest.of(content), content.size()), content::size));
                receivers.getLast().writeVerified(content);
            }
            Receiver.finishTogether(receivers);
        } finally {
            for (Receiver one : receivers) {
                one.close();
            }
        }
    }

    /// Copies a file to the history. The copy is durable when this method returns.
    ///
    /// @throws IOException if the file does not hold this content
    public void copyToHistory(Content.File content, FolderRoot root, RelativePath source) throws IOException {
        if (files.findOld(content.digest()) != null) {
            return;
        }
        try (OpenContent open = new OpenFile(root.openRead(source), content.sizeBytes(), null);
                Receiver receiver = receive(content, files::historyPath, reservations.unchecked())) {
            receiver.copy(open);
            receiver.finish();
        }
    }

    /// Reads an old version in the history again, and returns whether it still matches its digest. A damaged
    /// version is removed, and [StoredFiles#takeLost] reports its digest.
    public boolean recheck(Digest digest) throws IOException {
        files.doubt(digest);
        if (files.findOld(digest) != null) {
            return files.verifyOld(digest);
        }
        // Several revisions can share one file, which may have grown in the meantime. The digest of the whole
        // file would then differ, although nothing is damaged.
        Location shared = prefixes.whole(digest);
        return shared == null ? prefixes.has(digest) : files.verifyOrRemove(shared, digest);
    }

    public Receiver receiveHistory(Content.File content, Reservations.DataSize data) throws IOException {
        return receive(content, files::historyPath, reservations.free().of(content, 0, data));
    }

    // --- reading ---

    /// Returns whether this node stores the file content with this digest. The search uses only file names and
    /// stat data, and reads no file. It skips the backup copies of reverted local changes.
    public boolean isStored(Digest digest) throws IOException {
        return inline.get(digest) != null || isOnDisk(digest);
    }

    /// Returns whether this node has the file content on disk. Searches the same locations as [#isStored], except
    /// memory.
    public boolean isOnDisk(Digest digest) throws IOException {
        // Another thread may move the content between two of these checks. The history is checked last, because
        // contents move from the other locations into the history.
        return inFolder.has(digest)
                || state.stat(files.stagedPath(digest)) != null
                || files.findOld(digest) != null
                || prefixes.has(digest);
    }

    /// Returns whether the history has a file with this digest. That is where most old contents are, and the check is
    /// much faster than [#isOnDisk].
    public boolean isInHistory(Digest digest) throws IOException {
        return files.findOld(digest) != null;
    }

    /// Reads a small content from the history. Returns empty if it is not there, or is damaged.
    public Optional<Bytes> readOld(Content.File content) throws IOException {
        FileHandle file = files.openOld(content.digest(), false);
        if (file == null) {
            return Optional.empty();
        }
        try (OpenContent open = new OpenFile(file, content.sizeBytes(), null)) {
            return Optional.ofNullable(Io.orNull(() -> open.first(content.sizeBytes())))
                    .filter(bytes -> Digest.of(bytes).equals(content.digest()));
        }
    }

    /// Opens the file content with this digest, wherever this node stores it.
    ///
    /// @return null if this node does not have the content, or if the content is damaged
    public @Nullable OpenContent open(Digest digest, ContentCheck check) throws IOException {
        return switch (check) {
            case NONE -> openFirst(digest, false);
            case STORED_FILES -> openFirst(digest, true);
            case BY_CALLER -> openPossiblyGrown(digest);
            case ALL_BYTES -> openHashed(digest);
        };
    }

    private @Nullable OpenContent openHashed(Digest digest) throws IOException {
        OpenContent open = open(digest, ContentCheck.STORED_FILES);
        return open == null ? null : open.verified(digest);
    }

    private @Nullable OpenContent openFirst(Digest digest, boolean verifies) throws IOException {
        Bytes small = inline.get(digest);
        if (small != null) {
            return new OpenBytes(digest, small);
        }
        FileHandle file = files.open(digest, verifies);
        if (file != null) {
            return new OpenFile(file, file.stamp().sizeBytes(), null);
        }
        OpenContent found = inFolder.open(digest);
        found = found == null ? prefixes.open(digest) : found;
        return found == null ? undone.open(digest) : found;
    }

    private @Nullable OpenContent openPossiblyGrown(Digest digest) throws IOException {
        // A copy in the staging directory is preferable, because no user can change that copy during the read.
        // The extra lookup is only worthwhile for a large file.
        boolean isStagedPreferred = inFolder.proposedBytes(digest) > Staging.PROMPT_BYTES_MAX && staged.has(digest);
        OpenContent proposed = isStagedPreferred ? null : inFolder.openProposed(digest);
        OpenContent open = proposed == null ? open(digest, ContentCheck.STORED_FILES) : proposed;
        return open == null ? inFolder.openGrown(digest) : open instanceof OpenFile found ? found.growing() : open;
    }

    /// Returns whether [#open] would find the file content. The history is checked early, because most callers
    /// ask about old versions.
    public boolean has(Digest digest) throws IOException {
        return inline.get(digest) != null || files.verifyOld(digest) || hasOutsideHistory(digest);
    }

    /// Like [#has], for a caller that has not found a history file with this digest.
    public boolean hasOutsideHistory(Digest digest) throws IOException {
        if (inline.get(digest) != null || staged.has(digest) || inFolder.has(digest) || prefixes.has(digest)) {
            return true;
        }
        try (OpenContent proposed = inFolder.openProposed(digest);
                OpenContent copy = undone.open(digest)) {
            return proposed != null || copy != null;
        }
    }

    /// Opens the content of a file in order to send it to a client. If the file turns out to hold different
    /// bytes, the read fails before the client gets the last byte.
    ///
    /// @param path a file in the folder to read if the content is not found by digest. If programs have only
    ///     appended to that file, it still begins with the content
    /// @param verifies whether to read and verify the whole content first
    /// @return null if the content is missing or damaged
    public @Nullable OpenContent openToSend(Content.File content, RelativePath path, boolean verifies)
            throws IOException {
        OpenContent open = open(content.digest(), verifies ? ContentCheck.STORED_FILES : ContentCheck.NONE);
        OpenContent own = open instanceof OpenFile file ? file.toSend(content, verifies) : open;
        own = own instanceof JoinedContent joined ? joined.verified(content.digest()) : own;
        return own == null ? inFolder.openBeginning(path, content) : own;
    }

    /// Copies stored file data into the empty file `target`, and verifies the copy.
    ///
    /// @return false if the content is missing or damaged
    public boolean copyTo(Content.File content, FileHandle target) throws IOException {
        try (OpenContent source = open(content.digest(), ContentCheck.STORED_FILES)) {
            if (source == null || source.sizeBytes() != content.sizeBytes()) {
                return false;
            }
            source.copyTo(target);
        }
        return FileDigests.of(target, content.sizeBytes()).equals(content.digest());
    }
}

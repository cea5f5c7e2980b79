package dev.lockstep.disk.content;

import dev.lockstep.base.failpoint.FailPoint;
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
import dev.lockstep.disk.content.space.LackOfRoom;
import dev.lockstep.disk.content.space.RefusedContents;
import dev.lockstep.disk.content.space.Reservations;
import dev.lockstep.disk.content.space.Room;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.index.FolderIndex;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The contents of this node by digest: in memory, staged, in history or in the folder. Thread-safe.
public final class ContentStore {
    public static final RelativePath STAGED = RelativePath.ROOT.child(Name.of("staged"));
    public static final RelativePath HISTORY = RelativePath.ROOT.child(Name.of("history"));

    private final FolderRoot state;
    private final KeptFiles files;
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

    /// @param state the state directory, with [#STAGED] and [#HISTORY] in it
    /// @param folder on the same file system as `state`
    public ContentStore(FolderRoot state, FolderRoot folder, FolderIndex index) {
        this(state, STAGED, HISTORY, folder, index, InstantSource.system());
    }

    /// @param state the folder itself if the state directory is on another file system
    public ContentStore(
            FolderRoot state,
            RelativePath staged,
            RelativePath history,
            FolderRoot folder,
            FolderIndex index,
            InstantSource clock) {
        this.state = state;
        this.reservations = new Reservations(state);
        this.refused = new RefusedContents(clock);
        this.inFolder = new FolderContents(folder, index, inline);
        this.partialDownloads = new PartialDownloads(state, staged);
        this.files = new KeptFiles(state, staged, history, partialDownloads);
        this.prefixes = new Prefixes(state, history);
        this.old = new OldContents(state, history, prefixes, clock);
        this.staged = new StagedContents(state, staged, files, inFolder, old, leases);
        this.growing = new GrowingCopies(state, folder, index, prefixes, reservations, () -> files.partPath("growing"));
        this.erasable = new ErasableContents(
                this, new Location(state, staged, false), new Location(state, history, false), folder, prefixes);
    }

    public ErasableContents erasable() {
        return erasable;
    }

    /// Contents from the log that may not be on disk yet.
    public InlineContents inline() {
        return inline;
    }

    public StagedContents staged() {
        return staged;
    }

    public KeptFiles files() {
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

    /// For many calls in sequence, see [FolderRoot#stay].
    public HeldDirectories stay() {
        FolderRoot.Stay own = state.stay();
        FolderRoot.Stay folder = inFolder.stay();
        return () -> {
            folder.close();
            own.close();
        };
    }

    // --- staged ---

    /// Stages small bytes; durable after the next sync of the file system.
    public void stage(Digest digest, Bytes content) throws IOException {
        if (staged.has(digest)) {
            return;
        }
        RelativePath part = writePart(digest, content);
        state.rename(part, state, files.stagedPath(digest), RenameMode.REPLACE);
        files.remember(digest, state.stat(files.stagedPath(digest)));
    }

    /// @return a new file with the bytes; none is left if the disk refuses them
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

    /// Starts to receive a content in order. May wait for pruning, so do not call it on the control loop.
    ///
    /// @throws LackOfRoom if it does not fit
    public Receiver receive(Content.File content, Reservations.DataSize data) throws IOException {
        return receive(content, files::stagedPath, reservations.pruning().of(content, 0, data));
    }

    /// Like [#receive(Content.File, Reservations.DataSize)], for a content that is not expected to have holes.
    public Receiver receive(Content.File content) throws IOException {
        return receive(content, content::sizeBytes);
    }

    /// Like [#receive(Content.File)], for a content whose digest and size are not known yet.
    public Receiver receiveUnknown() throws IOException {
        return receive(null, files::stagedPath, reservations.pruning());
    }

    /// Continues in the file that an interrupted transfer has left, after [Receiver#received] bytes.
    ///
    /// @return null if there is none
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

    @FunctionalInterface
    private interface Opening {
        FileHandle of(RelativePath part) throws IOException;
    }

    private Receiver receive(
            Content.@Nullable File expected, Function<Digest, RelativePath> target, Reservations.Reservation room)
            throws IOException {
        return receive(expected, target, room, part -> state.createExclusive(part, 0600));
    }

    private Receiver receive(
            Content.@Nullable File expected,
            Function<Digest, RelativePath> target,
            Reservations.Reservation room,
            Opening opening)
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
                    refused.write(expected, () -> opening.of(part)),
                    new Location(state, part, false),
                    target,
                    expected,
                    new Receiver.Remains(partialDownloads, refused),
                    finished,
                    room);
        } catch (IOException failure) {
            room.close();
            throw failure;
        }
    }

    /// @param maker called when the disk has too little room for a content
    public void makesRoom(Room.Maker maker) {
        reservations.makesRoom(maker);
    }

    /// The free space for staged contents.
    public Room room() throws IOException {
        return reservations.room();
    }

    /// Whether so many bytes fit on the disk, after pruning if necessary. Do not call it on the control loop.
    public boolean hasRoom(long bytes) throws IOException {
        return reservations.hasRoom(bytes);
    }

    /// Whether other programs have taken most of the space that is kept free for the log.
    public boolean isLogAtRisk() throws IOException {
        return reservations.isSpareTaken();
    }

    /// Whether so many bytes fit now, beside the spare for the log.
    boolean fits(long bytes) throws IOException {
        try (var _ = reservations.free().add(bytes)) {
            return true;
        } catch (LackOfRoom full) {
            return false;
        }
    }

    /// Stages a durable copy of a content from the folder, where a user may overwrite it, or from history, where
    /// it may be pruned.
    ///
    /// @throws IOException if this node does not have the content
    public void stagePrivately(Content.File content) throws IOException {
        if (staged.syncIfPresent(content.digest())) {
            return;
        }
        try (Receiver receiver = receiveOwn(content)) {
            if (receiver == null) {
                throw new IOException("content is not on this node: " + content.digest());
            }
            receiver.finish();
        }
    }

    /// Stages a content of this node by [GrowingCopies#stage].
    public boolean stageGrown(Content.File content, RelativePath path) {
        return growing.stage(content, path, (from, to, sink) -> {
            try (OpenContent source = open(content.digest(), ContentCheck.BY_CALLER)) {
                if (source == null) {
                    throw new IOException("content is not on this node: " + content.digest());
                }
                source.read(from, to, sink);
            }
        });
    }

    /// Copies a content of this node for [#stagePrivately], up to its last byte. The caller finishes the receiver.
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
                source.read(0, source.sizeBytes(), receiver::write);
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

    /// Writes small bytes to history.
    public void keepHistory(Digest digest, Bytes content) throws IOException {
        if (state.stat(files.historyPath(digest)) != null) {
            return;
        }
        RelativePath part = writePart(digest, content);
        FailPoint.HISTORY_WRITTEN.reach();
        state.rename(part, state, files.historyPath(digest), RenameMode.REPLACE);
    }

    /// Copies a file to history; durable on return.
    ///
    /// @throws IOException if the file does not hold this content
    public void copyToHistory(Content.File content, FolderRoot root, RelativePath source) throws IOException {
        if (state.stat(files.historyPath(content.digest())) != null) {
            return;
        }
        try (OpenContent open = new OpenFile(root.openRead(source), content.sizeBytes(), null);
                Receiver receiver = receive(content, files::historyPath, reservations.unchecked())) {
            open.read(0, open.sizeBytes(), receiver::write);
            receiver.finish();
        }
    }

    /// Verifies an old content again. A damaged one is removed; [KeptFiles#takeLost] returns it.
    public boolean recheck(Digest digest) throws IOException {
        files.doubt(digest);
        RelativePath path = old.path(digest);
        // A shared file may have grown meanwhile.
        return (path.equals(files.historyPath(digest)) && state.stat(path) == null)
                ? prefixes.has(digest)
                : files.verifyOrRemove(path, digest);
    }

    /// Starts to receive a content in order into history.
    public Receiver receiveHistory(Content.File content, Reservations.DataSize data) throws IOException {
        return receive(content, files::historyPath, reservations.free().of(content, 0, data));
    }

    // --- reading ---

    /// Finds a content by file names and stat data alone, without reading any file. Reverted copies are not searched.
    public Optional<ContentLocation> locate(Digest digest) throws IOException {
        return inline.get(digest) != null ? Optional.of(ContentLocation.MEMORY) : locateOnDisk(digest);
    }

    /// Whether [#locate] would find the content even if it were not in memory.
    public boolean isOnDisk(Digest digest) throws IOException {
        return locateOnDisk(digest).isPresent();
    }

    private Optional<ContentLocation> locateOnDisk(Digest digest) throws IOException {
        // A content can move between two of these checks, so they follow the direction in which it moves.
        if (inFolder.has(digest)) {
            return Optional.of(ContentLocation.FOLDER);
        }
        if (state.stat(files.stagedPath(digest)) != null) {
            return Optional.of(ContentLocation.STAGED);
        }
        if (state.stat(files.historyPath(digest)) != null) {
            return Optional.of(ContentLocation.HISTORY);
        }
        return prefixes.has(digest) ? Optional.of(ContentLocation.HISTORY_PREFIX) : Optional.empty();
    }

    /// Opens a content, wherever this node has it.
    ///
    /// @return null if this node does not have the content, or if the check finds it damaged
    public @Nullable OpenContent open(Digest digest, ContentCheck check) throws IOException {
        return switch (check) {
            case NONE -> openFirst(digest, (path, _) -> state.stat(path) != null);
            case STORED_FILES -> openFirst(digest, files::verifyOrRemove);
            case BY_CALLER -> openPossiblyGrown(digest);
            case ALL_BYTES -> openHashed(digest);
        };
    }

    private @Nullable OpenContent openHashed(Digest digest) throws IOException {
        OpenContent open = open(digest, ContentCheck.STORED_FILES);
        if (open == null) {
            return null;
        }
        boolean isRight = false;
        try {
            isRight = open.digest().equals(digest);
            return isRight ? open : null;
        } finally {
            if (!isRight) {
                open.close();
            }
        }
    }

    /// Use this to open many contents in the order of their entries.
    public NeighbouringFiles neighbours() {
        return inFolder.neighbours(this);
    }

    @FunctionalInterface
    private interface StoredFileCheck {
        boolean isPassed(RelativePath path, Digest digest) throws IOException;
    }

    private @Nullable OpenContent openFirst(Digest digest, StoredFileCheck check) throws IOException {
        Bytes small = inline.get(digest);
        if (small != null) {
            return new OpenBytes(digest, small);
        }
        for (RelativePath kept : List.of(files.stagedPath(digest), files.historyPath(digest))) {
            if (check.isPassed(kept, digest)) {
                FileHandle file = state.openRead(kept);
                return new OpenFile(file, file.stamp().sizeBytes(), null);
            }
        }
        OpenContent found = inFolder.open(digest);
        found = found == null ? prefixes.open(digest) : found;
        return found == null ? undone.open(digest) : found;
    }

    private @Nullable OpenContent openPossiblyGrown(Digest digest) throws IOException {
        // A staged copy cannot change while it is read. That is worth a lookup only for a long read.
        boolean isStagedPreferred = inFolder.proposedBytes(digest) > Staging.PROMPT_BYTES_MAX && staged.has(digest);
        OpenContent proposed = isStagedPreferred ? null : inFolder.openProposed(digest);
        OpenContent open = proposed == null ? open(digest, ContentCheck.STORED_FILES) : proposed;
        return open == null ? inFolder.openGrown(digest) : open instanceof OpenFile found ? found.growing() : open;
    }

    /// Whether [#open] finds the content. Most questions are about old contents.
    public boolean has(Digest digest) throws IOException {
        if (inline.get(digest) != null
                || files.verifyOrRemove(files.historyPath(digest), digest)
                || staged.has(digest)
                || inFolder.has(digest)
                || prefixes.has(digest)) {
            return true;
        }
        try (OpenContent proposed = inFolder.openProposed(digest);
                OpenContent copy = undone.open(digest)) {
            return proposed != null || copy != null;
        }
    }

    /// Opens a content for a client, who gets an error before its last byte if the file turns out to be another one.
    ///
    /// @param path     of a file in the folder that may have grown from the content
    /// @param verifies whether to read the whole content first
    /// @return null if the content is missing or damaged
    public @Nullable OpenContent openToSend(Content.File content, RelativePath path, boolean verifies)
            throws IOException {
        OpenContent open = open(content.digest(), verifies ? ContentCheck.STORED_FILES : ContentCheck.NONE);
        OpenContent own = open instanceof OpenFile file ? file.toSend(content, verifies) : open;
        own = own instanceof JoinedContent joined ? joined.verified(content) : own;
        return own == null ? inFolder.openBeginning(path, content) : own;
    }

    /// Copies a content into an empty file and verifies the copy.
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

package dev.lockstep.disk.content;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.read.FileDigests;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.Renames;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Manages the files in the directories `staged` and `history`. This class maps digests to file names, verifies
/// files against their digests, and caches the results of the verification. Thread-safe.
public final class StoredFiles {
    private static final int SET_ID = 06000;
    static final String PART = ".part-";
    private static final Pattern DIGEST = Pattern.compile("01[0-9a-f]{64}");
    private static final Logger log = LoggerFactory.getLogger(StoredFiles.class);

    private final FolderRoot state;
    private final RelativePath staged;
    private final RelativePath history;
    private final Optional<OuterHistory> outer;
    private final List<Location> historyDirectories;
    private final PartialDownloads partialDownloads;
    private final AtomicLong parts = new AtomicLong();
    /// The stat data of the files that are known to match their digests.
    private final VerifiedStamps checked = new VerifiedStamps();
    /// The verifications of large files that are in progress. Other threads wait for the running verification
    /// instead of reading the same file again. This matters because peers retry slow requests.
    private final Map<Digest, CompletableFuture<Void>> reading = new ConcurrentHashMap<>();
    /// The digests of the history files that were found to be damaged since the last call of [#takeLost].
    private final Set<Digest> lost = ConcurrentHashMap.newKeySet();

    private final AtomicBoolean isDeleted = new AtomicBoolean();

    StoredFiles(
            FolderRoot state,
            RelativePath staged,
            RelativePath history,
            Optional<OuterHistory> outer,
            PartialDownloads partialDownloads) {
        this.outer = outer;
        this.state = state;
        this.staged = staged;
        this.history = history;
        this.partialDownloads = partialDownloads;
        Location inner = new Location(state, history, false);
        this.historyDirectories =
                outer.map(one -> List.of(inner, one.directory())).orElseGet(() -> List.of(inner));
    }

    /// Drops the cached verification result for a digest, so that the next check reads the file again.
    void doubt(Digest digest) {
        checked.remove(digest);
    }

    /// Returns whether a file in the staging directory has been verified and is unchanged since then. If so,
    /// [StagedContents#take] does not have to read the file.
    boolean isStagedAndRead(Digest digest) throws IOException {
        Stamp stamp = state.stat(stagedPath(digest));
        return stamp != null && checked.contains(digest, stamp);
    }

    /// Returns whether a staged or history file exists and matches its digest. Reads the file unless it was
    /// verified since its last change. Removes a damaged file, so that the content is fetched again.
    boolean verifyOrRemove(RelativePath path, Digest digest) throws IOException {
        return verifyOrRemove(new Location(state, path, false), digest);
    }

    boolean verifyOrRemove(Location file, Digest digest) throws IOException {
        Stamp stamp = file.root().stat(file.path());
        if (stamp == null || checked.contains(digest, stamp)) {
            return stamp != null;
        }
        return stamp.sizeBytes() <= Staging.PROMPT_BYTES_MAX
                ? readOrRemove(file, digest, stamp)
                : alone(digest, () -> {
                    Stamp now = file.root().stat(file.path());
                    return now != null && (checked.contains(digest, now) || readOrRemove(file, digest, now));
                });
    }

    /// Returns the directories of the history. A content moves from the first to the second, if there is one, so a
    /// search in this order cannot miss it.
    List<Location> historyDirectories() {
        return historyDirectories;
    }

    private List<Location> historyFiles(Digest digest) {
        Name name = Name.of(digest.toString());
        List<Location> files = new ArrayList<>(historyDirectories.size());
        historyDirectories.forEach(directory -> files.add(directory.child(name)));
        return files;
    }

    /// Returns the history file with this digest without verifying it, or null if there is none.
    @Nullable
    Location findOld(Digest digest) throws IOException {
        for (Location file : historyFiles(digest)) {
            if (file.root().stat(file.path()) != null) {
                return file;
            }
        }
        return null;
    }

    /// Like [#verifyOrRemove], for the history file with this digest.
    public boolean verifyOld(Digest digest) throws IOException {
        for (Location file : historyFiles(digest)) {
            if (verifyOrRemove(file, digest)) {
                return true;
            }
        }
        return false;
    }

    /// Opens the staged or history file with this digest, or returns null if there is none.
    @Nullable
    FileHandle open(Digest digest, boolean verifies) throws IOException {
        FileHandle file = open(new Location(state, stagedPath(digest), false), digest, verifies);
        return file == null ? openOld(digest, verifies) : file;
    }

    @Nullable
    FileHandle openOld(Digest digest, boolean verifies) throws IOException {
        for (Location file : historyFiles(digest)) {
            FileHandle open = open(file, digest, verifies);
            if (open != null) {
                return open;
            }
        }
        return null;
    }

    private @Nullable FileHandle open(Location file, Digest digest, boolean verifies) throws IOException {
        boolean isThere = verifies ? verifyOrRemove(file, digest) : file.root().stat(file.path()) != null;
        return isThere ? openIfThere(file) : null;
    }

    static @Nullable FileHandle openIfThere(Location file) throws FolderException {
        try {
            return file.root().openRead(file.path());
        } catch (FolderException refused) {
            refused.rethrowUnless(Errno.NOT_FOUND);
            return null;
        }
    }

    /// Removes the history file with this digest. The order is the one in which [HistoryMover] uses the names, so
    /// that a concurrent move cannot bring the file back.
    void removeOld(Digest digest) throws IOException {
        state.unlinkIfThere(historyPath(digest));
        if (outer.isPresent()) {
            for (Location file :
                    List.of(outer.get().part(digest), historyFiles(digest).getLast())) {
                file.root().unlinkIfThere(file.path());
            }
        }
    }

    /// Verifies the digest of a file that was moved out of the folder. If the history has a hard link to the same
    /// file, the result is cached for that link too.
    ///
    /// @return whether the file matches `content`
    public boolean verifyDisplaced(FileHandle file, Stamp stamp, Content.File content) throws IOException {
        Io.Supplier<Boolean> read = () -> {
            boolean isRight =
                    new Content.File(FileDigests.of(file, stamp.sizeBytes()), stamp.sizeBytes()).equals(content);
            Stamp linked = isRight ? state.stat(historyPath(content.digest())) : null;
            if (linked != null && linked.isUnchangedSince(stamp)) {
                remember(content.digest(), stamp);
            }
            return isRight;
        };
        return stamp.sizeBytes() <= Staging.PROMPT_BYTES_MAX ? read.get() : alone(content.digest(), read);
    }

    /// Runs a verification, but first waits until no other thread is verifying a file with the same digest.
    private boolean alone(Digest digest, Io.Supplier<Boolean> read) throws IOException {
        CompletableFuture<Void> own = new CompletableFuture<>();
        for (var other = reading.putIfAbsent(digest, own); other != null; other = reading.putIfAbsent(digest, own)) {
            other.join();
        }
        try {
            return read.get();
        } finally {
            reading.remove(digest);
            own.complete(null);
        }
    }

    private boolean readOrRemove(Location file, Digest digest, Stamp stamp) throws IOException {
        boolean isRight;
        try (FileHandle open = openIfThere(file)) {
            if (open == null) {
                return false;
            }
            isRight = isRight(open, digest);
        }
        if (!isRight) {
            log.atError()
                    .addKeyValue(
                            "file", file.root().location().resolve(file.path().toString()))
                    .log("removed a damaged copy of a file; the node will download the data from a peer when needed");
            file.root().unlinkIfThere(file.path());
            if (historyDirectories().contains(file.directory())) {
                lost.add(digest);
            }
            return false;
        }
        remember(digest, stamp);
        return true;
    }

    void remember(Digest digest, @Nullable Stamp stamp) {
        if (stamp != null) {
            checked.put(digest, stamp);
        }
    }

    public List<Digest> some(int limit) throws IOException {
        return contents(
                Stream.concat(Stream.of(new Location(state, staged, false)), historyDirectories().stream())
                        .toList(),
                limit);
    }

    public List<Digest> someStaged(int limit) throws IOException {
        return contents(List.of(new Location(state, staged, false)), limit);
    }

    private List<Digest> contents(List<Location> directories, int limit) throws IOException {
        List<Digest> found = new ArrayList<>();
        for (Location directory : directories) {
            directory.root().forEachItem(directory.path(), item -> {
                String name = item.name().toString();
                if (found.size() < limit && isContentName(name)) {
                    found.add(Digest.parse(name));
                }
                return found.size() < limit;
            });
        }
        return found;
    }

    /// Returns the digests of the history files that were found to be damaged since the last call.
    public Set<Digest> takeLost() {
        Set<Digest> taken = new HashSet<>(lost);
        lost.removeAll(taken);
        return taken;
    }

    public boolean hasLost() {
        return !lost.isEmpty();
    }

    /// Records that a program may have deleted any number of staged and history files.
    void markDeleted() {
        isDeleted.set(true);
    }

    /// Returns whether a program may have deleted staged or history files since the last [#clearDeleted].
    public boolean isDeleted() {
        return isDeleted.get();
    }

    public void clearDeleted() {
        isDeleted.set(false);
    }

    // --- files that were moved out of the folder ---

    /// Moves a replaced or deleted file to the history.
    ///
    /// @param displaced the file, which has already been moved out of the folder. The file must have no other
    ///     hard link, and no process may have it open for writing
    /// @param stamp the stat data that the file had when it was known to match the digest
    public void keepDisplaced(Digest digest, RelativePath displaced, Stamp stamp) throws IOException {
        removeSetIdBits(displaced, stamp);
        RelativePath path = historyPath(digest);
        try {
            Renames.toFree(new Location(state, displaced, false), new Location(state, path, false));
            // Mark the file as verified, so that the next lookup does not have to read it again.
            remember(digest, takeOver(path, state.stat(path)));
        } catch (FolderException refused) {
            refused.rethrowUnless(Errno.EXISTS);
            state.unlinkIfThere(displaced);
        }
    }

    /// Creates a hard link in the history to a file that has not been verified yet. The file is verified when it
    /// is first looked up in the history.
    ///
    /// @return false if the file system refuses to create the link
    public boolean linkUnverified(Digest digest, RelativePath displaced, Stamp stamp) throws IOException {
        removeSetIdBits(displaced, stamp);
        try {
            state.link(displaced, state, historyPath(digest));
            return true;
        } catch (FolderException refused) {
            return refused.errno() == Errno.EXISTS;
        }
    }

    /// Marks a hard link created by [#linkUnverified] as verified, so that the file is not read again. Call this
    /// after the digest has been checked and the file's other hard link has been removed.
    public void markVerified(Digest digest, Stamp displaced) throws IOException {
        Stamp linked = statDisplaced(digest, displaced);
        if (linked != null) {
            remember(digest, takeOver(historyPath(digest), linked));
        }
    }

    /// Removes the hard link created by [#linkUnverified], for a file that turned out not to match the digest.
    /// The content is then reported as lost, because peers may have relied on this node's copy.
    public void unlinkUnverified(Digest digest, Stamp displaced) throws IOException {
        if (statDisplaced(digest, displaced) != null) {
            state.unlinkIfThere(historyPath(digest));
            lost.add(digest);
        }
    }

    /// Returns the stat data of a history file, or null unless it is the same inode as `displaced`.
    public @Nullable Stamp statDisplaced(Digest digest, Stamp displaced) throws IOException {
        Stamp linked = state.stat(historyPath(digest));
        return linked != null && linked.isSameInode(displaced) ? linked : null;
    }

    /// Gives a history file its former owner and its name in the staging directory again, so that the file can
    /// return to the folder.
    ///
    /// @param now the current stat data of the history file
    /// @param before the stat data that the file had before [#takeOver]
    public void linkBack(Digest digest, RelativePath displaced, Stamp now, Stamp before) throws IOException {
        RelativePath path = historyPath(digest);
        // The owner comes first. After a crash, a user's bytes must not reach the folder as a file of root.
        if (!now.ownedBy(before.owner(), before.group()).equals(now)
                && !state.rights(path, now).chown(before.owner(), before.group())) {
            throw new IOException("cannot restore the owner of " + path);
        }
        state.link(path, state, displaced);
    }

    /// Gives a history file to the node's user and group if that is permitted, so that the file does not count
    /// against the quota of its former owner. The kernel clears the setuid bit in the same step.
    ///
    /// @return the stat data afterwards, or null if the file does not exist
    @Nullable
    Stamp takeOver(RelativePath path, @Nullable Stamp stamp) throws IOException {
        if (stamp == null || !needsTakeOver(stamp)) {
            return stamp;
        }
        Stamp own = state.ownedByProcess(stamp);
        try {
            if (state.rights(path, stamp).chown(own.owner(), own.group()) && (stamp.mode() & 0400) == 0) {
                state.chmod(path, 0600);
            }
        } catch (FolderException refused) {
            // The file has been pruned, or the node's own quota is used up.
        }
        return state.stat(path);
    }

    /// A file with another hard link keeps its owner, because it is still in use or may return to the folder.
    boolean needsTakeOver(@Nullable Stamp stamp) {
        return stamp != null
                && stamp.links() == 1
                && !state.ownedByProcess(stamp).equals(stamp);
    }

    /// Clears the set-user-ID and set-group-ID bits, so that nobody can run an outdated program with the
    /// privileges of its owner.
    private void removeSetIdBits(RelativePath displaced, Stamp stamp) throws FolderException {
        if ((stamp.mode() & SET_ID) != 0) {
            state.chmod(displaced, stamp.mode() & ~SET_ID);
        }
    }

    // --- leftovers ---

    /// Removes partial files that a killed process left behind. Large partial files are passed to
    /// [PartialDownloads], so that their transfers can be resumed.
    public void removeParts() throws IOException {
        state.forEachItem(staged, item -> {
            String name = item.name().bytes().toUtf8();
            int end = name.indexOf(PART);
            if (end >= 0 && isContentName(name.substring(0, end))) {
                partialDownloads.keep(Digest.parse(name.substring(0, end)), staged.child(item.name()));
            } else if (end >= 0) {
                state.unlinkIfThere(staged.child(item.name()));
            }
            return true;
        });
        if (outer.isPresent()) {
            Location directory = outer.get().directory();
            directory.root().forEachItem(directory.path(), item -> {
                if (item.name().toString().contains(PART)) {
                    directory.root().unlinkIfThere(directory.path().child(item.name()));
                }
                return true;
            });
        }
    }

    /// Removes staged and history files that do not match their digests, because a power loss can leave files
    /// incomplete. Reads only the files that have changed since the given time.
    ///
    /// @param sinceNanos the time in nanoseconds since 1970
    public void removeTorn(long sinceNanos) throws IOException {
        for (RelativePath directory : List.of(staged, history)) {
            state.forEachItem(directory, item -> {
                RelativePath path = directory.child(item.name());
                Stamp stamp = state.stat(path);
                boolean isContent = isContentName(item.name().toString());
                if (stamp != null
                        && isContent
                        && stamp.ctimeNanos() >= sinceNanos
                        && !isRight(path, Digest.parse(item.name().toString()))) {
                    state.unlinkIfThere(path);
                }
                return true;
            });
        }
    }

    private boolean isRight(RelativePath path, Digest digest) throws IOException {
        try (FileHandle file = state.openRead(path)) {
            return isRight(file, digest);
        }
    }

    private static boolean isRight(FileHandle file, Digest digest) throws IOException {
        return FileDigests.of(file, file.stamp().sizeBytes()).equals(digest);
    }

    static boolean isContentName(String name) {
        return DIGEST.matcher(name).matches();
    }

    RelativePath stagedPath(Digest digest) {
        return staged.child(Name.of(digest.toString()));
    }

    RelativePath historyPath(Digest digest) {
        return history.child(Name.of(digest.toString()));
    }

    RelativePath partPath(Object of) {
        return staged.child(Name.of(of + PART + parts.incrementAndGet()));
    }
}

package dev.lockstep.interfaces.mirror;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.naming.LinkTargets;
import dev.lockstep.base.model.naming.ReleasePaths;
import dev.lockstep.disk.folder.FolderException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Applies the commits of one directory to a local copy, in log order. Every update has the same steps:
///
/// 1. [TreeUpdate] says what the tree should be, after one commit or according to a complete listing.
/// 2. [UpdatePlan] compares that tree with the disk.
/// 3. [UpdateWriter] downloads, verifies and syncs the new entries in the private directory.
/// 4. [MirrorState] durably records that the update has begun.
/// 5. [UpdateWriter] renames the entries into the copy, and [ReplacedFiles] disposes of the old ones.
/// 6. [MirrorState] records the new position.
///
/// A failure before step 5 leaves the copy unchanged. After any failure or crash, the update is simply repeated.
/// Only [#progress] is thread-safe.
public final class Mirror {
    /// The maximum number of files, directories and symlinks. The tree is kept on the heap.
    static final int ENTRIES_MAX = 500_000;

    /// If a page of changes has more bytes than this in versions that it also replaces, the mirror skips to the
    /// current tree. A mirror on a slow link would otherwise never catch up with a large file that keeps changing.
    private static final long SUPERSEDED_BYTES_MAX = 64 << 20;

    private final MirrorDisk disk;
    private final MirrorSource source;
    private final InstantSource clock;
    private final Consumer<String> tell;
    private final MirrorState state;
    private final MirrorDownloads downloads;
    private final SkippedPaths skipped;
    private final boolean adopts;
    private boolean isListingDue;
    private long listings;
    private ChangeCounts changes = new ChangeCounts(0, 0);

    /// The numbers of updates that have changed the copy since the start.
    ///
    /// @param served the updates that did more than fill or delete a release to which no symlink points
    public record ChangeCounts(long all, long served) {}

    public record DownloadProgress(int files, long bytes, long totalBytes) {
        static final DownloadProgress NONE = new DownloadProgress(0, 0, 0);

        DownloadProgress plus(long moreBytes) {
            return new DownloadProgress(files, bytes + moreBytes, totalBytes);
        }
    }

    /// @param adopts whether to take over a directory that has other files, or that mirrored something else
    /// @param tell receives warnings for the user
    public Mirror(MirrorDisk disk, MirrorSource source, boolean adopts, InstantSource clock, Consumer<String> tell)
            throws IOException {
        this.disk = disk;
        this.source = source;
        this.clock = clock;
        this.tell = tell;
        this.state = new MirrorState(disk.state());
        this.downloads = new MirrorDownloads(disk, state, source);
        this.skipped = new SkippedPaths(tell);
        this.adopts = adopts;
    }

    /// Returns whether a mirror has ever used this private directory.
    public static boolean hasState(Path state) {
        return MirrorStateFile.isIn(state);
    }

    /// Applies the next changes, and waits up to `patience` for the first one.
    ///
    /// @return whether the copy has everything that was committed before this call
    public boolean advance(Duration patience) throws IOException {
        if (isListingDue || state.needsListing()) {
            list();
            return true;
        }
        try {
            return follow(source.changes(index(), state.isInterrupted() ? Duration.ZERO : patience));
        } catch (MirrorSource.Outdated | FolderException failure) {
            // A version that cannot be written, for example to a full disk, may have been replaced or deleted since.
            isListingDue = true;
            list();
            return true;
        }
    }

    private void list() throws IOException {
        TreeUpdate update = TreeUpdate.ofListing(state, source);
        if (!isAhead(update.position()) && (state.position().origin().isEmpty() || adopts)) {
            dispose();
            state.startOver(update.position().origin());
        }
        requireNoStepBack(update.position());

        apply(update);
        isListingDue = false;
        listings++;
    }

    /// Returns the number of complete listings that have been applied. Each has also reverted all local changes.
    public long listings() {
        return listings;
    }

    private boolean follow(MirrorSource.FeedPage page) throws IOException {
        if (!isAhead(page.end()) || supersededBytes(page.changes()) > SUPERSEDED_BYTES_MAX) {
            throw new MirrorSource.Outdated("the changes do not continue the copy, or are not worth applying");
        }
        Map<Long, List<MirrorSource.EntryChange>> commits = page.changes().stream()
                .collect(Collectors.groupingBy(MirrorSource.EntryChange::index, TreeMap::new, Collectors.toList()));
        for (List<MirrorSource.EntryChange> commit : commits.values()) {
            apply(TreeUpdate.ofCommit(state, source, commit));
        }
        if (state.isInterrupted()) {
            throw new MirrorSource.Outdated("the interrupted commit is not in this page");
        }
        if (page.end().index() > index()) {
            state.reach(page.end(), List.of(), Map.of(), false);
        }
        return page.isCurrent();
    }

    /// Returns whether a position is the position of the copy, or a later one.
    private boolean isAhead(MirrorSource.Position next) {
        return next.origin().equals(state.position().origin()) && next.index() >= index();
    }

    private void requireNoStepBack(MirrorSource.Position next) throws IOException {
        MirrorSource.Position own = state.position();
        if (!isAhead(next)) {
            throw new MirrorSource.Unsuitable(
                    "this copy has " + own.origin() + " at log index " + own.index() + ", but the server has "
                            + next.origin() + " at " + next.index()
                            + ". If the URL is right, the cluster was recovered or replaced;"
                            + " to follow it, restart the mirror with --theirs");
        }
    }

    private static long supersededBytes(List<MirrorSource.EntryChange> changes) {
        Map<RelativePath, Content> latest = new HashMap<>();
        Set<Content> superseded = new HashSet<>();
        for (MirrorSource.EntryChange change : changes) {
            change.vacated().ifPresent(latest::remove);
            change.path().ifPresent(path -> {
                latest.put(path, change.entry().content());
                superseded.add(change.entry().content());
            });
        }
        latest.values().forEach(superseded::remove);
        return superseded.stream().mapToLong(Content::fileBytes).sum();
    }

    /// Restores the files that local programs have changed or deleted, and moves their versions aside. Call this
    /// only after [#advance] has succeeded, because it would also revert an interrupted update.
    public void revertLocalChanges() throws IOException {
        apply(TreeUpdate.ofState(state));
    }

    private void apply(TreeUpdate update) throws IOException {
        try {
            downloads.salvage(ReplacedFiles.SWAP, state::isBeingPlaced);
        } catch (FolderException ofAnotherUser) {
            // The remaining files are downloaded again.
        }
        dispose();
        boolean wasInterrupted = state.isInterrupted();
        UpdatePlan plan = new UpdatePlan(disk, state, update, skipped);
        Map<RelativePath, Long> stamps = plan.verified();
        if (!plan.operations().isEmpty()) {
            UpdateWriter writer = new UpdateWriter(disk, downloads, skipped, plan.operations());
            try (var _ = disk.state().stay()) {
                writer.build(update.position().index());
            }
            state.begin(announcement(update, plan.operations()));
            boolean isServed = plan.operations().stream().anyMatch(operation -> isServed(operation.path(), update));
            changes = new ChangeCounts(changes.all() + 1, changes.served() + (isServed ? 1 : 0));
            stamps.putAll(writer.place());
            dispose();
        }
        if (wasInterrupted) {
            // The interrupted attempt may have renamed files that it has not synced.
            disk.folder().syncfs();
        }
        Map<RelativePath, MirrorEntry> changed = new TreeMap<>();
        Stream.concat(update.wanted().keySet().stream(), stamps.keySet().stream())
                .forEach(path -> {
                    MirrorEntry entry = Objects.requireNonNull(update.entry(path))
                            .withStamp(stamps.getOrDefault(path, MirrorEntry.UNVERIFIED));
                    if (!entry.equals(state.entries().get(path))) {
                        changed.put(path, entry);
                    }
                });
        state.reach(
                update.position(),
                update.removed(),
                changed,
                update.isComplete() && (update.position().index() > index() || !changed.isEmpty()));
    }

    /// Returns false for a path in the releases of `lockstep publish`, unless it is in the current release.
    private static boolean isServed(RelativePath path, TreeUpdate update) {
        return ReleasePaths.symlinkOf(path)
                .map(link -> Optional.ofNullable(update.entry(link))
                        .flatMap(entry -> new LinkTargets(Bytes.EMPTY).of(link, entry.content()))
                        .filter(path::startsWith)
                        .isPresent())
                .orElse(true);
    }

    public ChangeCounts changes() {
        return changes;
    }

    private static StateRecord.Begun announcement(TreeUpdate update, List<UpdatePlan.PathOperation> operations) {
        return new StateRecord.Begun(
                update.isComplete(),
                operations.stream()
                        .map(operation -> operation.isInPlace() ? RelativePath.ROOT : operation.path())
                        .toList(),
                operations.stream()
                        .flatMap(operation -> operation.subtree().values().stream())
                        .map(MirrorEntry::content)
                        .toList());
    }

    private void dispose() throws IOException {
        new ReplacedFiles(disk, state, clock.instant()).dispose().ifPresent(tell);
    }

    public long index() {
        return state.position().index();
    }

    public long files() {
        return state.entries().entrySet().stream()
                .filter(one -> !one.getValue().isDirectory() && !disk.isExcluded(one.getKey(), one.getValue()))
                .count();
    }

    /// Returns the number of entries that cannot be written to this file system.
    public int skippedEntries() {
        return skipped.review(state.entries());
    }

    /// Returns whether files have changed since [#hookSucceeded], even before a restart. The result is false in
    /// the middle of an interrupted update.
    public boolean isHookDue() {
        return state.isHookDue() && !state.isInterrupted() && !state.needsListing();
    }

    /// Records that the hook has run. Call this only if [#isHookDue].
    public void hookSucceeded() throws IOException {
        state.hookSucceeded();
    }

    /// Returns the number of bytes that have been downloaded since the start, except those that were wrong.
    public long downloadedBytes() {
        return downloads.downloadedBytes();
    }

    public DownloadProgress progress() {
        return downloads.progress();
    }
}

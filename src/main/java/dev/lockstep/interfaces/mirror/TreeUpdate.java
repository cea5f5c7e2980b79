package dev.lockstep.interfaces.mirror;

import dev.lockstep.base.model.RelativePath;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The entries that a mirror has to add, check or remove in order to reach a position. Not thread-safe.
final class TreeUpdate {
    private final MirrorState state;
    private final NavigableMap<RelativePath, MirrorEntry> wanted = new TreeMap<>();

    /// The paths whose previous subtrees are discarded. `wanted` has everything that exists there afterwards.
    private final NavigableSet<RelativePath> vacated = new TreeSet<>();

    /// The directories that were created under their present names, and thus appear before their files.
    private final Set<RelativePath> createdInPlace = new HashSet<>();

    private MirrorSource.Position position;

    private TreeUpdate(MirrorState state, MirrorSource.Position position) {
        this.state = state;
        this.position = position;
    }

    /// Returns the update to the server's current tree.
    static TreeUpdate ofListing(MirrorState state, MirrorSource source) throws IOException {
        TreeUpdate update = new TreeUpdate(state, state.position());
        update.vacated.add(RelativePath.ROOT);
        update.position = source.list(RelativePath.ROOT, OptionalLong.empty(), update::want);
        return update;
    }

    /// Returns the update that reverts all local changes.
    static TreeUpdate ofState(MirrorState state) {
        TreeUpdate update = new TreeUpdate(state, state.position());
        update.vacated.add(RelativePath.ROOT);
        update.wanted.putAll(state.entries());
        return update;
    }

    /// Returns the update for the changes of one commit. The entries of a moved directory have no changes of their
    /// own, so they are listed as of that commit.
    static TreeUpdate ofCommit(MirrorState state, MirrorSource source, List<MirrorSource.EntryChange> changes)
            throws IOException {
        long index = changes.getFirst().index();
        TreeUpdate update =
                new TreeUpdate(state, new MirrorSource.Position(state.position().origin(), index));
        SortedMap<RelativePath, MirrorSource.EntryChange> arrivals = new TreeMap<>();
        for (MirrorSource.EntryChange change : changes) {
            change.vacated().ifPresent(update.vacated::add);
            change.path().ifPresent(path -> arrivals.put(path, change));
        }
        for (Map.Entry<RelativePath, MirrorSource.EntryChange> arrival : arrivals.entrySet()) {
            if (!update.wanted.containsKey(arrival.getKey())) {
                update.arrive(arrival.getKey(), arrival.getValue(), source);
            }
        }
        requireWithinLimit(state.entries().size()
                - update.removed().size()
                + update.wanted.keySet().stream()
                        .filter(path -> !state.entries().containsKey(path))
                        .count());
        return update;
    }

    private void arrive(RelativePath path, MirrorSource.EntryChange change, MirrorSource source) throws IOException {
        MirrorEntry before = entry(path);
        want(path, change.entry());
        if (!change.entry().isDirectory()
                || (before != null && before.id() == change.entry().id())) {
            return;
        }
        vacated.add(path);
        if (change.created().logIndex() < change.index()) {
            if (!source.list(path, OptionalLong.of(change.index()), this::want).equals(position)) {
                throw new MirrorSource.Outdated("the server has listed another state of " + path);
            }
        } else if (change.created().equals(change.entry().changed())) {
            createdInPlace.add(path);
        }
    }

    private void want(RelativePath path, MirrorEntry entry) throws IOException {
        MirrorEntry parent = entry(path.parent());
        if (path.depth() > 1 && (parent == null || !parent.isDirectory())) {
            throw new MirrorSource.Outdated("the server has sent " + path + " without its directory");
        }
        wanted.put(MirrorState.sharingNames(wanted, path), entry);
        requireWithinLimit(wanted.size());
    }

    private static void requireWithinLimit(long entries) throws IOException {
        if (entries > Mirror.ENTRIES_MAX) {
            throw new MirrorSource.Unsuitable("the directory has more than " + Mirror.ENTRIES_MAX
                    + " entries, which is the limit of a mirror; mirror its subdirectories separately");
        }
    }

    MirrorSource.Position position() {
        return position;
    }

    boolean isComplete() {
        return vacated.contains(RelativePath.ROOT);
    }

    NavigableMap<RelativePath, MirrorEntry> wanted() {
        return wanted;
    }

    boolean isCreatedInPlace(RelativePath directory) {
        return createdInPlace.contains(directory);
    }

    /// Returns the entry that a path has after the update.
    @Nullable
    MirrorEntry entry(RelativePath path) {
        MirrorEntry entry = wanted.get(path);
        return entry != null || isWithin(path, vacated)
                ? entry
                : state.entries().get(path);
    }

    /// Returns a path and everything below it after the update, parents first.
    SortedMap<RelativePath, MirrorEntry> subtree(RelativePath top) {
        SortedMap<RelativePath, MirrorEntry> subtree = new TreeMap<>();
        Stream.concat(within(top, state.entries()), within(top, wanted))
                .forEach(path -> subtree.computeIfAbsent(path, this::entry));
        return subtree;
    }

    /// Returns the paths that exist only before the update.
    List<RelativePath> removed() {
        return vacated.stream()
                .filter(top -> top.isRoot() || !isWithin(top.parent(), vacated))
                .flatMap(top -> within(top, state.entries()))
                .filter(path -> !wanted.containsKey(path))
                .toList();
    }

    static boolean isWithin(RelativePath path, Set<RelativePath> tops) {
        return tops.contains(path) || (!path.isRoot() && isWithin(path.parent(), tops));
    }

    private static Stream<RelativePath> within(RelativePath top, NavigableMap<RelativePath, MirrorEntry> tree) {
        return Stream.iterate(tree.ceilingKey(top), path -> path != null && path.startsWith(top), tree::higherKey);
    }
}

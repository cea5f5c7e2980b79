package dev.lockstep.interfaces.mirror;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.naming.LinkTargets;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/// Compares an update with the disk, and lists the operations that make them equal.
///
/// There is no operation for renames. A directory that was moved or replaced is rebuilt from local copies, and
/// then appears with a single rename. Local changes and interrupted updates need no special cases, because the
/// plan depends on what is on the disk.
final class UpdatePlan {
    /// The operations run in this order. A symlink thus follows the files that it points to, and an old release is
    /// modified or removed only after the symlink has left it.
    enum Phase {
        PREPARATION,
        FILES,
        /// Directories with symlinks that point out of them.
        LINKING_DIRECTORIES,
        SYMLINKS,
        FORMER_TARGETS,
        REMOVALS
    }

    enum Effect {
        CREATE,
        REPLACE,
        SET_ATTRIBUTES,
        REMOVE
    }

    /// An atomic change of one path.
    ///
    /// @param subtree the entries that replace the path and everything below it; empty to remove the path
    /// @param order the revision by which the operation is sorted within its phase
    record PathOperation(
            RelativePath path,
            SortedMap<RelativePath, MirrorEntry> subtree,
            Effect effect,
            Phase phase,
            Revision order) {
        boolean isInPlace() {
            return effect == Effect.SET_ATTRIBUTES;
        }
    }

    private final MirrorDisk disk;
    private final MirrorState state;
    private final TreeUpdate update;
    private final SkippedPaths skipped;
    private final LinkTargets targets;
    private final List<PathOperation> operations = new ArrayList<>();

    /// For each directory that has been examined, whether its entries need operations of their own.
    private final Map<RelativePath, Boolean> descents = new HashMap<>();

    private final Map<RelativePath, Set<Name>> listings = new HashMap<>();
    private final Map<RelativePath, Long> verified = new HashMap<>();

    /// The entries that are removed under another spelling of their names.
    private final Set<RelativePath> respelled = new HashSet<>();

    UpdatePlan(MirrorDisk disk, MirrorState state, TreeUpdate update, SkippedPaths skipped) throws IOException {
        this.disk = disk;
        this.state = state;
        this.update = update;
        this.skipped = skipped;
        this.targets = new LinkTargets(Bytes.utf8(disk.folder().location().toString()));
        if (update.isComplete()) {
            removeUnwantedIn(RelativePath.ROOT);
        }
        for (RelativePath path : update.wanted().keySet()) {
            boolean _ = visit(path);
        }
        for (RelativePath path : update.isComplete() ? List.<RelativePath>of() : update.removed()) {
            if (visit(path.parent()) && !FolderRoot.isReserved(path) && disk.find(path) != null && hasExactName(path)) {
                remove(path);
            }
        }
        operations.removeIf(operation -> respelled.contains(operation.path()));
        postponeFormerTargets();
        operations.sort(Comparator.comparing(PathOperation::phase).thenComparing(PathOperation::order));
    }

    List<PathOperation> operations() {
        return operations;
    }

    /// Returns the stamps of the entries that need no operation.
    Map<RelativePath, Long> verified() {
        return verified;
    }

    /// Plans a path after its parents. Returns true for a directory whose entries need operations of their own.
    private boolean visit(RelativePath path) throws IOException {
        if (path.isRoot() || descents.containsKey(path)) {
            return descents.getOrDefault(path, true);
        }
        MirrorEntry wanted = update.entry(path);
        boolean descends =
                wanted != null && !disk.isExcluded(path, wanted) && visit(path.parent()) && plan(path, wanted);
        descents.put(path, descends);
        return descends;
    }

    private boolean plan(RelativePath path, MirrorEntry wanted) throws IOException {
        if (FolderRoot.isReserved(path)) {
            skipped.report(path, "the name is reserved");
            return false;
        }
        Stamp found = disk.find(path);
        if (found == null) {
            return !skipped.isImpossible(path, wanted) && create(path, wanted);
        }
        if (!hasExactName(path)) {
            planCollision(path);
            return false;
        }
        if (found.kind() == Kind.DIRECTORY && (found.mode() & 0700) != 0700) {
            // After such a local chmod, the directory could be neither examined nor replaced.
            disk.folder().chmod(path, found.attributes().mode() | 0700);
        }
        MirrorEntry placed = state.entries().get(path);

        if (!isReusable(path, found, wanted)) {
            build(path, Effect.REPLACE);
            return false;
        }
        // The record is compared instead of an untouched file, because some file systems round times or ignore modes.
        boolean hasAttributes = (placed != null && placed.stamp() == MirrorEntry.stampOf(found))
                ? (placed.mode() == wanted.mode() && placed.mtimeNanos() == wanted.mtimeNanos())
                : found.attributes().equals(new Attributes(wanted.mode(), wanted.mtimeNanos()));
        if (hasAttributes) {
            verified.put(path, MirrorEntry.stampOf(found));
        } else {
            // A directory that becomes more private may already protect files that arrive with this update.
            boolean narrows = wanted.isDirectory() && (found.attributes().mode() & ~wanted.mode()) != 0;
            Phase phase = narrows ? Phase.PREPARATION : Phase.FILES;
            operations.add(new PathOperation(
                    path, new TreeMap<>(Map.of(path, wanted)), Effect.SET_ATTRIBUTES, phase, wanted.changed()));
        }
        if (wanted.isDirectory() && update.isComplete()) {
            removeUnwantedIn(path);
        }
        return wanted.isDirectory();
    }

    /// Returns whether the entry on disk is the wanted one, apart from its attributes.
    private boolean isReusable(RelativePath path, Stamp found, MirrorEntry wanted) throws IOException {
        MirrorEntry placed = state.entries().get(path);
        if (placed == null && wanted.isPrivate() && !disk.isOwn(found)) {
            // The mode would give access to an owner or group that the entry had before the mirror took it over.
            return false;
        }
        if (wanted.isDirectory()) {
            return found.kind() == Kind.DIRECTORY
                    && (placed == null || placed.id() == wanted.id())
                    && !state.mayBeReplaced(path);
        }
        return (placed != null && placed.stamp() == MirrorEntry.stampOf(found))
                ? placed.content().equals(wanted.content())
                : disk.has(path, found, wanted.content());
    }

    /// Plans a path that leads to an entry with another spelling. That entry makes way only if it is not wanted,
    /// as after a rename that changes only the case.
    private void planCollision(RelativePath path) throws IOException {
        Optional<RelativePath> other = names(path.parent()).stream()
                .filter(name -> name.toString().equalsIgnoreCase(path.name().toString()))
                .map(path.parent()::child)
                .filter(one -> update.entry(one) == null && !FolderRoot.isReserved(one))
                .findFirst();
        if (other.isPresent() && respelled.add(other.get())) {
            operations.add(new PathOperation(path, new TreeMap<>(), Effect.REMOVE, Phase.PREPARATION, Revision.NONE));
            build(path, Effect.CREATE);
        } else {
            skipped.report(path, SkippedPaths.COLLISION);
        }
    }

    private boolean create(RelativePath path, MirrorEntry wanted) {
        boolean isFilledLater = update.isCreatedInPlace(path);
        if (isFilledLater) {
            operations.add(new PathOperation(
                    path, new TreeMap<>(Map.of(path, wanted)), Effect.CREATE, Phase.PREPARATION, Revision.NONE));
        } else {
            build(path, Effect.CREATE);
        }
        return isFilledLater;
    }

    private void build(RelativePath path, Effect effect) {
        SortedMap<RelativePath, MirrorEntry> subtree = update.subtree(path);
        subtree.entrySet().removeIf(one -> disk.isExcluded(one.getKey(), one.getValue()));
        boolean linksOut = subtree.entrySet().stream()
                .flatMap(one -> targets.of(one.getKey(), one.getValue().content()).stream())
                .anyMatch(target -> !target.startsWith(path));
        Phase phase = subtree.firstEntry().getValue().content() instanceof Content.Symlink
                ? Phase.SYMLINKS
                : linksOut ? Phase.LINKING_DIRECTORIES : Phase.FILES;
        Revision last = subtree.values().stream()
                .map(MirrorEntry::changed)
                .max(Comparator.naturalOrder())
                .orElseThrow();
        operations.add(new PathOperation(path, subtree, effect, phase, last));
    }

    /// Postpones the changes in a directory that a symlink leaves, as in a blue-green deployment. The mirror still
    /// serves that directory, although the server may already be filling it with the next release.
    private void postponeFormerTargets() {
        Set<RelativePath> former = new HashSet<>();
        NavigableSet<RelativePath> next = new TreeSet<>();
        operations.stream()
                .filter(operation -> operation.phase() != Phase.FILES)
                .forEach(operation -> operation.subtree().forEach((path, entry) -> {
                    targets.of(path, entry.content()).ifPresent(next::add);
                    Optional.ofNullable(state.entries().get(path))
                            .flatMap(old -> targets.of(path, old.content()))
                            .ifPresent(former::add);
                }));
        operations.replaceAll(operation -> {
            RelativePath path = operation.path();
            RelativePath below = next.ceiling(path);
            boolean isNeeded = TreeUpdate.isWithin(path, next) || (below != null && below.startsWith(path));
            return operation.phase() == Phase.FILES && !isNeeded && TreeUpdate.isWithin(path, former)
                    ? new PathOperation(
                            path, operation.subtree(), operation.effect(), Phase.FORMER_TARGETS, operation.order())
                    : operation;
        });
    }

    private void removeUnwantedIn(RelativePath directory) throws IOException {
        for (Name name : names(directory)) {
            RelativePath path = directory.child(name);
            if (update.entry(path) == null && !FolderRoot.isReserved(path)) {
                remove(path);
            }
        }
    }

    private void remove(RelativePath path) throws FolderException {
        if (skipped.isUnremovable(path) || (disk.excluded().isAny() && disk.isExcluded(path, disk.find(path)))) {
            return;
        }
        operations.add(new PathOperation(path, new TreeMap<>(), Effect.REMOVE, Phase.REMOVALS, Revision.NONE));
    }

    /// Returns false if an existing path leads to an entry with another name, as on a case-insensitive file
    /// system.
    private boolean hasExactName(RelativePath path) throws IOException {
        MirrorEntry placed = state.entries().get(path);
        return (placed != null && placed.stamp() != MirrorEntry.UNVERIFIED)
                || names(path.parent()).contains(path.name());
    }

    private Set<Name> names(RelativePath directory) throws IOException {
        Set<Name> names = listings.get(directory);
        if (names == null) {
            names = new TreeSet<>(MirrorDisk.names(disk.folder(), directory));
            listings.put(directory, names);
        }
        return names;
    }
}

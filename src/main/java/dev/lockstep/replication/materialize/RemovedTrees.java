package dev.lockstep.replication.materialize;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.Staging;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.replication.kind.StepResult;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Removes a directory tree with one rename, so that programs see either the whole tree or nothing. Checking the tree
/// before the rename and moving its files to the history afterwards can both be spread over many turns.
///
/// In between, the tree is in the staging directory. The index record of its top is below [Inode#ASIDE], and has the
/// former name as its intent. The contents can therefore still be found, and the work continues after a restart. If
/// a program has written into the tree, the changed files return to the folder. Only the control loop uses this class.
public final class RemovedTrees {
    private static final Logger log = LoggerFactory.getLogger(RemovedTrees.class);

    private final FolderIndex index;
    private final Observation observation;
    private final Locations locations;
    private final Staging staging;
    private final Removals removals;
    private final DisplacedFiles takenOut;
    private final Deque<Traversal> outside = new ArrayDeque<>();

    RemovedTrees(
            ObservedFolder folder, Locations locations, Staging staging, Removals removals, DisplacedFiles takenOut) {
        this.index = folder.index();
        this.observation = folder.observation();
        this.locations = locations;
        this.staging = staging;
        this.removals = removals;
        this.takenOut = takenOut;
    }

    /// @param path the path relative to the top of the tree
    /// @param children the number of index records that a directory had
    private record Visit(IndexRecord record, RelativePath path, int children) {}

    /// Visits the index records of a tree, each directory after its children.
    private final class Traversal {
        private final IndexRecord top;
        private final Deque<Visit> directories = new ArrayDeque<>();
        private final Deque<Cursor<IndexRecord>> cursors = new ArrayDeque<>();

        private Traversal(IndexRecord top) {
            this.top = top;
            directories.push(new Visit(top, RelativePath.ROOT, 0));
            cursors.push(index.children(top.inode()));
        }

        private Visit next() {
            while (cursors.getFirst().hasNext()) {
                IndexRecord record = cursors.getFirst().next();
                Visit parent = directories.pop();
                directories.push(new Visit(parent.record(), parent.path(), parent.children() + 1));
                Visit child =
                        new Visit(record, parent.path().child(record.diskName().name()), 0);
                if (!record.content().isDirectory()) {
                    return child;
                }
                directories.push(child);
                cursors.push(index.children(record.inode()));
            }
            cursors.pop();
            return directories.pop();
        }

        private boolean hasNext() {
            return !directories.isEmpty();
        }
    }

    // --- in the folder ---

    /// Begins to check a tree.
    ///
    /// @param isDeleted tells whether the cluster has deleted a file of the tree
    public Check check(Inode top, Predicate<IndexRecord> isDeleted) {
        return new Check(new Traversal(Objects.requireNonNull(index.record(top))), isDeleted);
    }

    /// Checks that a tree has no uncommitted, ignored or open file.
    public final class Check {
        private final Traversal tree;
        private final Predicate<IndexRecord> isDeleted;
        private boolean isClean = true;
        private long entries;

        private Check(Traversal tree, Predicate<IndexRecord> isDeleted) {
            this.tree = tree;
            this.isDeleted = isDeleted;
        }

        /// Checks up to `limit` more entries, and returns whether the check has ended.
        public boolean advance(int limit) {
            Location top = locations.of(tree.top.diskName());
            for (int i = 0; i < limit && isClean && tree.hasNext(); i++, entries++) {
                Visit visit = tree.next();
                isClean = top != null && isDeleted.test(visit.record()) && isRemovable(visit, below(top, visit));
            }
            return hasEnded();
        }

        public boolean hasEnded() {
            return !isClean || !tree.hasNext();
        }

        public long entries() {
            return entries;
        }

        /// Renames the tree out of the folder. Returns false if its files have to be removed one by one instead.
        public boolean moveOut() {
            IndexRecord top = tree.top;
            Location out = staging.removedTree(top);
            boolean isMoved = isClean
                    && top.equals(index.record(top.inode()))
                    && locations.act(top.diskName(), at -> {
                                if (!Moves.isThere(Item.of(top), at)) {
                                    return Materializer.changed(at);
                                }
                                at.root().rename(at.path(), out.root(), out.path(), RenameMode.REPLACE);
                                return new StepResult.Done();
                            })
                            instanceof StepResult.Done;
            if (isMoved) {
                FailPoint.PLACING_TREE.pass();
                IndexRecord moved = top.intending(top.diskName(), top.attributes())
                        .at(new DiskName(Inode.ASIDE, out.path().name()));
                index.put(moved);
                outside.add(new Traversal(moved));
            }
            return isMoved;
        }
    }

    /// Hard links are excluded because renaming one link changes the stat data of the others.
    private boolean isRemovable(Visit visit, Location at) {
        IndexRecord record = visit.record();
        try {
            if (record.isSpare()
                    || !record.kind().isContentInFile()
                    || observation.isDiffering(record.inode())
                    || record.inode().device() != Inode.ROOT.device()
                    || !Materializer.isUnchanged(at.root().stat(at.path()), Item.of(record))) {
                return false;
            }
            if (record.content().isDirectory()) {
                AtomicInteger found = new AtomicInteger();
                at.root().forEachItem(at.path(), _ -> found.incrementAndGet() <= visit.children());
                return found.get() == visit.children();
            }
            try (ReadLease lease = new ReadLease(at, record.content(), true)) {
                return record.stamp().links() == 1 && lease.isCertain() && !lease.isBusy();
            }
        } catch (IOException refused) {
            // The error is reported when the files are removed one by one.
            return false;
        }
    }

    private static Location below(Location top, Visit visit) {
        return new Location(top.root(), top.path().resolve(visit.path()), top.isInFolder());
    }

    // --- in the staging directory ---

    /// Continues with the trees that the previous run has left.
    public void resume() {
        index.below(Inode.ASIDE).stream()
                .filter(RemovedTrees::isOutside)
                .forEach(top -> outside.add(new Traversal(top)));
    }

    /// Returns whether this is the record of a tree's top while the tree is in the staging directory.
    public static boolean isOutside(IndexRecord top) {
        return top.diskName().directory().equals(Inode.ASIDE)
                && top.diskName().name().toString().startsWith(Staging.TREE);
    }

    /// Gives the record of a tree its name in the folder again.
    public static void restoreRecord(IndexRecord top, FolderIndex index, Observation observation) {
        IndexRecord record = top.resumed(formerName(top), top.attributes());
        index.putMissing(record);
        observation.miss(record.inode());
    }

    private static DiskName formerName(IndexRecord top) {
        return top.intent().orElseThrow().diskName();
    }

    public boolean isEmpty() {
        return outside.isEmpty();
    }

    /// Returns whether the file is in a tree that has left the folder. Its index record is still needed.
    public boolean contains(Inode file) {
        IndexRecord record = isEmpty() ? null : index.record(file);
        return record != null && index.pathBelow(Inode.ASIDE, record) != null;
    }

    /// Moves up to `limit` more entries to the history.
    ///
    /// @param returned receives the path of a tree that has returned to the folder, which has to be scanned
    public void empty(int limit, Consumer<RelativePath> returned) {
        for (int left = limit; left > 0 && !isEmpty(); ) {
            Traversal tree = outside.getFirst();
            Location out = takenOut.beside().child(tree.top.diskName().name());
            RelativePath former =
                    Objects.requireNonNullElse(locations.path(formerName(tree.top)), RelativePath.of("recovered"));
            for (; left > 0 && tree.hasNext(); left--) {
                Visit visit = tree.next();
                var _ = Locations.act(
                        below(out, visit), at -> remove(visit.record(), at, former.resolve(visit.path())));
            }
            if (!tree.hasNext() && index.record(outside.removeFirst().top.inode()) != null) {
                giveBack(tree.top, out, former);
                returned.accept(former);
            }
        }
        index.write();
    }

    private StepResult remove(IndexRecord record, Location at, RelativePath former) throws IOException {
        try {
            if (record.content().isDirectory()) {
                at.root().rmdir(at.path());
            } else {
                StepResult result = removals.removeFile(Item.of(record), at, former);
                if (result instanceof StepResult.Done || at.root().stat(at.path()) != null) {
                    return result;
                }
            }
        } catch (FolderException refused) {
            // An entry is missing if the previous run has removed it, or if a program has moved it away.
            refused.rethrowUnless(Errno.NOT_FOUND);
        }
        observation.removeRecord(record.inode());
        return new StepResult.Done();
    }

    private void giveBack(IndexRecord top, Location out, RelativePath former) {
        restoreRecord(top, index, observation);
        try {
            takenOut.giveBack(out, former);
        } catch (IOException refused) {
            log.atWarn()
                    .addKeyValue("path", former)
                    .addKeyValue("cause", refused.toString())
                    .log("cannot return the changed files of a deleted directory; the node retries at its next start");
        }
    }
}

package dev.lockstep.replication.materialize;

import static dev.lockstep.replication.materialize.Materializer.changed;
import static dev.lockstep.replication.materialize.Materializer.isSame;
import static dev.lockstep.replication.materialize.Materializer.isUnchanged;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.failpoint.Invariant;
import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.disk.content.Staging;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.Renames;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.owners.Precedent;
import dev.lockstep.replication.kind.FileKinds;
import dev.lockstep.replication.kind.StepResult;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// Replaces files with other revisions. Only the control loop uses this class.
///
/// A file is replaced atomically, in four stages:
///
/// 1. [Staging] writes the whole new revision, with its attributes, to the same file system.
/// 2. The new and the old file are exchanged by renameat2(2). On a file system that lacks this call, the name is
///    missing for a moment.
/// 3. The old file is checked under a [ReadLease]. If a program has changed it or has it open for writing, the
///    exchange is reverted. The step is then retried when the file is closed, and with a backoff of up to 2 s.
/// 4. The old file is moved to the history. If it is larger than 1 MiB or the lease was refused, [DoubtfulFiles]
///    checks it for late writes.
///
/// The files of a run form a batch. All of them are staged first, and a single write records them in the folder index.
final class Exchanges {
    /// The maximum size of a batch, which limits the number of open file descriptors.
    private static final int BATCH_MAX = 64;

    private static final int EXECUTABLE = 0111;
    private static final int UNDONE_FILES_MAX = 1000;
    /// If a program has a file open for writing, the node notices that after replacing the file, and reverts the
    /// replacement. After this many reverts, the node also checks for such a program before replacing the file.
    private static final int UNDONE_EXCHANGES_MAX = 3;

    private final FolderIndex index;
    private final Observation observation;
    private final Staging staging;
    private final DisplacedFiles takenOut;
    private final FileKinds kinds;
    private final NewEntries created;
    private final Removals removals;
    private final List<Replacement> batch = new ArrayList<>();
    private final Map<Inode, Reverted> undoneExchanges = new HashMap<>();

    /// How often the replacement of a file was reverted because a program had the file open for writing.
    ///
    /// @param prepared the last content that was staged for the file
    private record Reverted(int times, @Nullable Content prepared) {
        private static final Reverted NEVER = new Reverted(0, null);
    }

    /// A staged revision that is about to replace a file.
    ///
    /// @param before the index record of the old file
    /// @param record the index record of the staged file
    private record Replacement(
            Step.Replace step, IndexRecord before, IndexRecord record, Staging.Staged staged, Location at) {}

    Exchanges(
            ObservedFolder folder,
            Staging staging,
            DisplacedFiles takenOut,
            FileKinds kinds,
            NewEntries created,
            Removals removals) {
        this.index = folder.index();
        this.observation = folder.observation();
        this.staging = staging;
        this.takenOut = takenOut;
        this.kinds = kinds;
        this.created = created;
        this.removals = removals;
    }

    /// Replaces one file immediately. Must not be called while a batch is in progress.
    StepResult replace(Step.Replace step, Location at) throws IOException {
        Invariant.check(batch.isEmpty(), "no batch is in progress", step);
        StepResult result = stage(step, at);
        if (batch.isEmpty()) {
            return result;
        }
        index.write();
        return exchange(batch.removeFirst());
    }

    /// Like [NewEntries#canTake].
    boolean canTake(Step.Replace step) {
        Content content = step.by().content();
        return batch.size() < BATCH_MAX
                && (content.inlineBytes() > 0
                        || batch.stream()
                                .noneMatch(one -> one.staged().isTaken()
                                        && one.record().content().equals(content)));
    }

    /// Stages the new revision and adds it to the current batch.
    ///
    /// @return [StepResult.Done] if the file was added; [#exchangeAll] then reports the final result
    StepResult stage(Step.Replace step, Location at) throws IOException {
        Item item = step.item();
        Entry by = step.by();
        IndexRecord before = index.record(item.inode());
        Stamp now = at.root().stat(at.path());
        if (before == null || now == null || !isUnchanged(now, item)) {
            return changed(at);
        }
        Reverted reverted = undoneExchanges.getOrDefault(item.inode(), Reverted.NEVER);
        boolean isOpen = reverted.times() >= UNDONE_EXCHANGES_MAX && ReadLease.isOpen(at, item.content());
        if (isOpen && by.content().equals(reverted.prepared())) {
            return new StepResult.Busy(at.path());
        }
        Staging.Staged staged = staging.stage(
                by,
                at,
                before.holding(item.content(), before.revision()).with(item.attributes()),
                Precedent.ofEntry(now, item.attributes(), by.attributes()));
        if (staged == null) {
            return created.missing(by, at);
        }
        if (isOpen) {
            // The revision has been fetched and verified, so that it can be placed as soon as the file is closed.
            staging.giveBack(by.content(), staged);
            undoneExchanges.put(item.inode(), new Reverted(reverted.times(), by.content()));
            return new StepResult.Busy(at.path());
        }
        try {
            IndexRecord record =
                    kinds.arriving(by, NewEntries.record(by, item.diskName(), staged.stamp()), staged.at(), at.path());
            index.putLater(record);
            batch.add(new Replacement(step, before, record, staged, at));
            return new StepResult.Done();
        } catch (IOException refused) {
            staged.close();
            throw refused;
        }
    }

    /// Exchanges the files of the batch in order, reports the result of each, and ends the batch. The files after a
    /// failed one are not tried, because they may have to wait for it.
    ///
    /// @return whether all files were replaced
    boolean exchangeAll(BiConsumer<Step.Replace, StepResult> ended) {
        if (batch.isEmpty()) {
            return true;
        }
        List<Replacement> all = List.copyOf(batch);
        batch.clear();
        index.write();
        boolean isDone = true;
        for (Replacement one : all) {
            if (isDone) {
                StepResult result = Locations.act(one.at(), _ -> exchange(one));
                isDone = result instanceof StepResult.Done;
                ended.accept(one.step(), result);
            } else {
                // If this fails, the next start cleans up the staged file.
                boolean _ = Io.succeeds(() -> abandon(one));
            }
        }
        return isDone;
    }

    /// The files are exchanged first and the old file is checked afterwards, because the check takes a lease, and a
    /// lease on a file in the folder can make `open` fail in other programs.
    private StepResult exchange(Replacement one) throws IOException {
        Location at = one.at();
        Location out = one.staged().at();
        if (!isUnchanged(Io.orNull(() -> at.root().stat(at.path())), one.step().item())) {
            abandon(one);
            return changed(at);
        }
        boolean isAnnounced;
        try (Staging.Staged staged = one.staged()) {
            isAnnounced =
                    Renames.exchange(at, out, () -> staging.another(out), takenOut::giveBack) && staged.open() != null;
        } catch (FolderException refused) {
            abandon(one);
            throw refused;
        }
        FailPoint.PLACING_EXCHANGED.pass();
        return finish(one, isAnnounced);
    }

    private void abandon(Replacement one) throws IOException {
        index.removeLater(one.record().inode());
        index.put(one.before());
        staging.giveBack(one.record().content(), one.staged());
    }

    /// Checks the displaced file, and either keeps or reverts the exchange.
    ///
    /// @param isAnnounced whether the exchange has caused the inotify events of a saved file
    private StepResult finish(Replacement one, boolean isAnnounced) throws IOException {
        Item item = one.step().item();
        Entry by = one.step().by();
        IndexRecord before = one.before();
        Location at = one.at();
        Location out = one.staged().at();
        Stamp displaced = out.root().stat(out.path());
        ReadLease.State found = ReadLease.State.CHANGED;
        try {
            if (displaced != null && isSame(displaced, item.stamp())) {
                found = ReadLease.stateOf(out, item.content());
            }
        } finally {
            if (!found.mayStayOut()) {
                undo(before, one.record(), one.staged(), at);
            }
        }
        if (displaced == null || !found.mayStayOut()) {
            return found == ReadLease.State.OPEN ? busy(before, by, at) : changed(at);
        }
        undoneExchanges.remove(item.inode());
        index.removeLater(before.inode());
        observation.settle(before.inode());
        created.placed(one.record(), at.root().stat(at.path()));
        FailPoint.PLACING_RECORDED.pass();
        if (!isAnnounced) {
            NewEntries.announce(at, one.staged().stamp());
        }
        announceDisplaced(out, displaced);
        if (item.content().equals(by.content())) {
            index.write();
            out.root().unlink(out.path());
        } else {
            removals.keepLater(before, at.path(), out, displaced, found == ReadLease.State.AS_EXPECTED);
        }
        return new StepResult.Done();
    }

    /// Causes an inotify event on the old file, for programs that watch its inode instead of its directory. No program
    /// can put anything else under the name `out`, so a file that is not executable is opened directly.
    private static void announceDisplaced(Location out, Stamp displaced) throws IOException {
        if (displaced.kind() == Kind.FILE && (displaced.mode() & EXECUTABLE) == 0) {
            boolean _ = Io.succeeds(() -> out.root().openWrite(out.path()).close());
        } else {
            NewEntries.announce(out, displaced);
        }
    }

    private StepResult busy(IndexRecord record, Entry by, Location at) throws IOException {
        created.placed(record, at.root().stat(at.path()));
        if (undoneExchanges.size() >= UNDONE_FILES_MAX) {
            undoneExchanges.clear();
        }
        int times = undoneExchanges.getOrDefault(record.inode(), Reverted.NEVER).times();
        undoneExchanges.put(record.inode(), new Reverted(times + 1, by.content()));
        return new StepResult.Busy(at.path());
    }

    /// Reverts the exchange of the old and the new file, because the old file was edited or is open for writing.
    ///
    /// A program may have saved a third file over the new file in the meantime. Reverting the exchange then moves
    /// the program's file out of the folder. In that case the files are exchanged once more, so that the
    /// program's file keeps the name. The old file returns to the folder under a new name.
    private void undo(IndexRecord before, IndexRecord placed, Staging.Staged staged, Location at) throws IOException {
        Location from = staged.at();
        boolean isUndone = false;
        for (int turn = 0; turn < 2 && !isUndone; turn++) {
            try {
                Renames.exchange(at, from, () -> staging.another(from), takenOut::giveBack);
            } catch (FolderException gone) {
                break;
            }
            Stamp out = from.root().stat(from.path());
            isUndone = out != null && out.isSameInode(staged.stamp());
        }
        // Restore the index while the new file is still in the staging directory. If the node were killed, an
        // index record without its file would look like a deletion by a user.
        index.removeLater(placed.inode());
        index.put(before);
        // A program may have opened the new file during the moment in which that file was in the folder.
        Stamp ours = isUndone ? from.root().stat(from.path()) : null;
        ReadLease.State state = ours != null && isSame(ours, staged.stamp())
                ? ReadLease.stateOf(from, placed.content())
                : ReadLease.State.CHANGED;
        switch (state) {
            // Keep the new revision in the staging directory. The write quorum may have counted this copy as
            // one of the durable copies.
            case AS_EXPECTED, UNREAD -> staging.giveBack(placed.content(), staged);
            case DOUBTFUL -> from.root().unlink(from.path());
            case OPEN, CHANGED -> takenOut.giveBack(from, at.path());
        }
    }
}

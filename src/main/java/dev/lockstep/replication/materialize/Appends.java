package dev.lockstep.replication.materialize;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.content.ContentCheck;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.GrowingCopies;
import dev.lockstep.disk.content.Staging;
import dev.lockstep.disk.content.read.FileDigests;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Writer;
import dev.lockstep.disk.owners.Xattrs;
import dev.lockstep.replication.kind.Handling;
import dev.lockstep.replication.kind.StepResult;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.io.IOException;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The [Handling] of growing files. It replicates an append by appending to the local file, instead of replacing
/// the file. A replacement would make a program such as `tail -F` read all lines again. Only the control loop uses
/// this class.
///
/// The node that proposes the change marks it as grown. The catalog's `Provenance` stores the revision since
/// which the file has only grown. If this folder has that revision or a later one, the reconciler marks its
/// `Step.Replace` as grown, and this class claims the step. If appending is not possible, the file is
/// replaced as usual.
///
/// Writing programs are detected with a file lease. The lease is held only briefly, because it can make their
/// `open` calls fail. This node writes with O_APPEND, so it never overwrites the bytes of another program. If a
/// program overwrites the bytes that this node has appended, that is detected as a conflict: see
/// [Writer#isOvertaken].
public final class Appends implements Handling {
    /// The maximum number of bytes to append to an empty file. An empty file may be only a placeholder for a file
    /// that programs must never see half written. The limit is one memory page, because a larger write does not
    /// become visible atomically.
    private static final int FIRST_BYTES_MAX = 4096;

    private final FolderIndex index;
    private final Observation observation;
    private final ContentStore contents;
    private final Xattrs xattrs;
    /// The combinations of device and file owner for which the kernel has granted a lease before.
    private final Set<Owner> leased = new HashSet<>();

    record Owner(long device, int user) {}

    public Appends(ObservedFolder folder, ContentStore contents) {
        this.index = folder.index();
        this.observation = folder.observation();
        this.contents = contents;
        this.xattrs = folder.owners().xattrs();
    }

    @Override
    public boolean claims(Step.OnItem step, Location at) {
        return step instanceof Step.Resume || (step instanceof Step.Replace replace && replace.isGrown());
    }

    @Override
    public StepResult place(Step.OnItem step, Location at, Io.Function<Step.OnItem, StepResult> plain)
            throws IOException {
        if (step instanceof Step.Resume(Item item, Optional<Entry> current)) {
            return resume(item, current, at);
        }
        StepResult appended = step instanceof Step.Replace replace && replace.isGrown()
                ? run(replace.item(), replace.by(), at)
                : null;
        return appended != null ? appended : plain.apply(step);
    }

    /// Appends the next part of a revision to the file.
    ///
    /// @return null if the file has to be replaced instead
    private @Nullable StepResult run(Item item, Entry by, Location at) throws IOException {
        IndexRecord record = index.record(item.inode());
        if (record == null || !Materializer.isUnchanged(at.root().stat(at.path()), item)) {
            return new StepResult.Changed(at.path());
        }
        if (!(item.content() instanceof Content.File from)
                || !(by.content() instanceof Content.File to)
                || to.sizeBytes() <= from.sizeBytes()
                || (from.sizeBytes() == 0 && to.sizeBytes() > FIRST_BYTES_MAX)
                || !mayAppend(item, record, by)) {
            return null;
        }
        GrowingCopies.Tail tail;
        FileHandle file;
        try {
            tail = contents.growing().next(by.id(), from, to);
            tail = tail == null && isSmall(to) ? smallTail(from, to) : tail;
            if (tail == null || !areWritersKnown(record, at)) {
                return null;
            }
            file = at.root().openAppend(at.path());
        } catch (IOException refused) {
            // Appending fails, for example, if the file is read-only or is a running executable.
            return null;
        }
        IndexRecord after;
        try (file) {
            after = append(file, item, record.resumed(item.diskName(), item.attributes()), by, tail);
        }
        return after != null && record(after, at) ? new StepResult.Done() : new StepResult.Changed(at.path());
    }

    /// Returns whether the file may be changed in place. The file must have no other hard links, because
    /// their content would change too. The file's mode and owner must stay the same. Otherwise, the node
    /// could append another user's data to an executable file that has the set-user-ID bit.
    private static boolean mayAppend(Item item, IndexRecord record, Entry by) {
        return !record.revision().equals(Revision.NONE)
                && item.stamp().links() == 1
                && item.stamp().mode() == by.attributes().mode()
                && item.attributes().modifiedAt(by.attributes().mtimeNanos()).equals(by.attributes());
    }

    /// Returns whether it is safe to append to the file. It is unsafe if the kernel grants no file leases,
    /// because other writers cannot be detected then. It is also unsafe if a local program has the file open and
    /// made the last write. The last write is attributed to a program if mtime and ctime are equal.
    private boolean areWritersKnown(IndexRecord record, Location at) throws IOException {
        Owner owner = new Owner(record.stamp().device(), record.stamp().owner());
        boolean isWrittenHere = record.stamp().mtimeNanos() == record.stamp().ctimeNanos();
        if (!isWrittenHere && leased.contains(owner)) {
            return true;
        }
        try (ReadLease lease = new ReadLease(at, record.content())) {
            if (lease.isCertain() && !lease.isBusy()) {
                leased.add(owner);
            }
            return lease.isCertain() && !(lease.isBusy() && isWrittenHere);
        }
    }

    /// Returns the bytes that were appended between the versions `from` and `to`, or null if they are not
    /// available. Also saves the version `from` in the history.
    ///
    /// The version `to` is staged, because it may be only in memory, and [#resume] needs it after a kill. The Raft
    /// log does not supply it again if this node catches up from a snapshot.
    private GrowingCopies.@Nullable Tail smallTail(Content.File from, Content.File to) throws IOException {
        try (OpenContent open = contents.open(to.digest(), ContentCheck.STORED_FILES)) {
            Bytes bytes = open == null || !open.beginsWith(from) ? null : open.first(to.sizeBytes());
            if (bytes == null || !Digest.of(bytes).equals(to.digest())) {
                return null;
            }
            contents.keepHistory(from.digest(), bytes.slice(0, (int) from.sizeBytes()));
            contents.stage(to.digest(), bytes);
            return new GrowingCopies.Tail(bytes.buffer().position((int) from.sizeBytes()), to);
        }
    }

    /// Appends the bytes, and returns the new index record, or null if a program has changed the file.
    private @Nullable IndexRecord append(
            FileHandle file, Item item, IndexRecord base, Entry by, GrowingCopies.Tail tail) throws IOException {
        Content.File reached = tail.reached();
        IndexRecord after = reached.equals(by.content())
                ? base.holding(reached, by.revision()).with(by.attributes())
                : base.holding(reached, base.revision());
        index.put(base.appending(by.content()));
        if (!file.stamp().isUnchangedSince(item.stamp())) {
            index.put(base);
            return null;
        }
        file.write(tail.bytes(), item.stamp().sizeBytes());
        FailPoint.PLACING_APPENDED.pass();
        file.setMtime(after.attributes().mtimeNanos());
        Stamp now = xattrs.stamp(file);
        if (now.sizeBytes() != reached.sizeBytes()
                || now.links() != 1
                || !now.isAllowedAs(item.stamp())
                || (isSmall(reached)
                        && !FileDigests.of(file, reached.sizeBytes()).equals(reached.digest()))) {
            return null;
        }
        // A program may have overwritten bytes during the append. The stat data is therefore marked as untrusted
        // (not settled), so that the file is read again when the inotify events of this append arrive.
        return after.seen(now, false).of(FileKind.GROWING);
    }

    /// Writes the index record after an append. The record notes whether a program has the file open, because
    /// such a program may never read the appended bytes.
    ///
    /// @return false if a program has changed the file
    private boolean record(IndexRecord after, Location at) throws IOException {
        boolean isOpen;
        try (FileHandle file = at.root().openRead(at.path())) {
            isOpen = file.hasOpenWriters();
            if (!file.stamp().isUnchangedSince(after.stamp())) {
                return false;
            }
        }
        index.put(after.openBy(isOpen ? Writer.OVERTAKEN : Writer.NONE));
        observation.settle(after.inode());
        contents.staged().markCopied(((Content.File) after.content()).digest());
        return true;
    }

    /// Updates the index after an append was interrupted by a crash of the node, a full disk or a write by
    /// another program.
    ///
    /// If the file contains a prefix of the intended content, the new bytes are not a user's edit, and the next
    /// reconciliation completes the append. If the file contains the whole intended content followed by more
    /// bytes, those bytes are an edit of the intended revision.
    private StepResult resume(Item item, Optional<Entry> current, Location at) throws IOException {
        IndexRecord record = index.record(item.inode());
        boolean isOpen = ReadLease.isOpen(at, item.content());
        Stamp now = at.root().stat(at.path());
        if (record == null || now == null || !now.isUnchangedSince(item.stamp())) {
            return new StepResult.Changed(at.path());
        }
        IndexRecord base = record.resumed(item.diskName(), item.attributes());
        Content intended = record.intent().flatMap(IndexRecord.Intent::longer).orElseThrow();
        Entry entry = current.filter(one -> one.content().equals(intended)).orElse(null);
        if (entry != null && item.prefixes().contains(intended)) {
            base = base.holding(intended, entry.revision()).with(entry.attributes());
        } else if (intended instanceof Content.File longer
                && item.content() instanceof Content.File found
                && found.sizeBytes() > record.stamp().sizeBytes()
                && begins(longer, found)) {
            base = base.holding(found, base.revision())
                    .with(base.attributes().modifiedAt(item.attributes().mtimeNanos()))
                    .seen(item.stamp(), item.isSettled());
        }
        index.put(base.openBy(isOpen ? Writer.OVERTAKEN : Writer.NONE));
        if (isOpen) {
            observation.see(item.opened());
        }
        return new StepResult.Done();
    }

    private boolean begins(Content.File longer, Content.File found) throws IOException {
        try (OpenContent open = contents.open(longer.digest(), ContentCheck.NONE)) {
            return longer.equals(found) || (open != null && open.beginsWith(found));
        }
    }

    private static boolean isSmall(Content.File content) {
        return content.sizeBytes() <= Staging.PROMPT_BYTES_MAX;
    }
}

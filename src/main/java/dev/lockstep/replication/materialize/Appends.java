package dev.lockstep.replication.materialize;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.Attributes;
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
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Writer;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.observed.Observation;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Continues a file in place that grew in place on its own node, so that programs which follow the file read each line
/// once. Owned by the control loop.
///
/// The scan on that node marks the change as grown, and the catalog's `Provenance` keeps the revision since which the
/// file has only grown. If that is no later than the revision here, the plan marks its `Step.Replace` as grown, and
/// [Materializer] tries this class first. Where it cannot append, the file is replaced as usual.
///
/// A lease is taken only for a moment, to detect writers: held longer, it would make their `open` fail. This node
/// writes with O_APPEND, so it never overwrites their bytes. Nor do they overwrite its bytes unseen: see
/// [Writer#isOvertaken].
///
/// @param leased owners of files for which the kernel has granted a lease
record Appends(FolderIndex index, Observation observation, ContentStore contents, Set<Owner> leased) {
    record Owner(long device, int user) {}

    /// An empty file may be a placeholder. It only gets as many bytes as readers see at once: one page.
    private static final int FIRST_BYTES_MAX = 4096;

    /// Appends the next part of a revision.
    ///
    /// @return null if the file has to be replaced instead
    @Nullable
    StepResult run(Item item, IndexRecord record, Entry by, Location at) throws IOException {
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
            // For example a read-only file, or a program that is running.
            return null;
        }
        IndexRecord after;
        try (file) {
            after = append(file, item, record.resumed(item.diskName(), item.attributes()), by, tail);
        }
        return after != null && record(after, at) ? new StepResult.Done() : new StepResult.Changed(at.path());
    }

    /// Other names of the file must not change, and a set-user-ID program must not get bytes from elsewhere.
    private static boolean mayAppend(Item item, IndexRecord record, Entry by) {
        return !record.revision().equals(Revision.NONE)
                && item.stamp().links() == 1
                && item.stamp().mode() == by.attributes().mode()
                && at(item.attributes(), by.attributes().mtimeNanos()).equals(by.attributes());
    }

    /// False if the kernel grants no leases, and if a program here is in the middle of writing: it wrote last,
    /// which leaves mtime and ctime equal, and has the file open.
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

    /// Also copies the shorter content to the history.
    private GrowingCopies.@Nullable Tail smallTail(Content.File from, Content.File to) throws IOException {
        try (OpenContent open = contents.open(to.digest(), ContentCheck.STORED_FILES)) {
            Bytes bytes = open == null || !open.beginsWith(from) ? null : open.first(to.sizeBytes());
            if (bytes == null || !Digest.of(bytes).equals(to.digest())) {
                return null;
            }
            contents.keepHistory(from.digest(), bytes.slice(0, (int) from.sizeBytes()));
            return new GrowingCopies.Tail(bytes.buffer().position((int) from.sizeBytes()), to);
        }
    }

    /// @return the next record; null if a program has changed the file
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
        Stamp now = file.stampWithLists();
        if (now.sizeBytes() != reached.sizeBytes()
                || now.links() != 1
                || !now.isAllowedAs(item.stamp())
                || (isSmall(reached)
                        && !FileDigests.of(file, reached.sizeBytes()).equals(reached.digest()))) {
            return null;
        }
        // A program may have overwritten bytes in between: the events of this write have the file read again.
        return after.seen(now, false);
    }

    /// A program that opens the file from now on reads the appended bytes.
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

    /// After a kill, a full disk, or a write by a program. A beginning of the intended content is no edit, and the next
    /// plan completes it; a file that continues the intended content is an edit of that revision.
    StepResult resume(Item item, Optional<Entry> current, Location at) throws IOException {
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
                    .with(at(base.attributes(), item.attributes().mtimeNanos()))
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

    private static Attributes at(Attributes attributes, long mtimeNanos) {
        return new Attributes(attributes.mode(), mtimeNanos, attributes.owner(), attributes.group());
    }
}

package dev.lockstep.replication.replica.recovery;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Checksum;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;

/// Keeps notes in the folder index about the local changes that are waiting for their commit. After a power loss,
/// these notes prove that a program made a change, so the change is not mistaken for damage.
///
/// Each note is a checksum of one part of a change, such as the content or the name. Only the control loop
/// changes the notes.
public final class WaitingChanges {
    private final FolderIndex index;
    private final Observation observation;
    private Set<Long> noted;
    /// The notes from the last call of [#write] that are true only after a sync to disk. `syncedClaims` is the
    /// subset for which that sync has succeeded. Only that subset is stored in the folder index.
    private Set<Long> claims = Set.of();
    private Set<Long> syncedClaims = Set.of();
    private long seenChanges;

    private enum Part {
        CONTENT,
        NAME,
        ATTRIBUTES,
        MISSING,
        DURABLE,
        /// A program's edit of the file with this name has been synced to disk. Any later content under the
        /// same name is treated as a continuation of that edit.
        REWRITTEN
    }

    public WaitingChanges(FolderIndex index, Observation observation) {
        this.index = index;
        this.observation = observation;
        this.noted = index.notes().waiting();
    }

    // --- at sync points ---

    /// Returns whether the set of uncommitted changes may differ from the stored set, so that [#write] has to be
    /// called.
    boolean mayHaveChanged() {
        return observation.changes() != seenChanges || !noted.containsAll(syncedClaims);
    }

    /// Stores checksums of the current uncommitted changes in the folder index, replacing the previous checksums.
    /// The next sync to disk makes both the checksums and the changed files durable.
    ///
    /// @return whether a sync is needed, because the checksums have changed or more files were edited
    boolean write() {
        seenChanges = observation.changes();
        Set<Long> now = new HashSet<>();
        Set<Long> claimed = new HashSet<>();
        for (Inode file : observation.differing()) {
            note(file, now, claimed);
        }
        boolean isAnyNew = !syncedClaims.containsAll(claimed);
        claims = claimed;
        syncedClaims = claimed.stream().filter(syncedClaims::contains).collect(Collectors.toSet());
        now.addAll(syncedClaims);
        boolean isChanged = !now.equals(noted);
        if (isChanged) {
            noted = now;
            index.notes().setWaiting(now);
        }
        return isChanged || isAnyNew;
    }

    private void note(Inode file, Set<Long> notes, Set<Long> claimed) {
        Item item = observation.item(file);
        if (item == null) {
            notes.add(missing(file));
            return;
        }
        claimed.add(name(Part.DURABLE, file, item.diskName()));
        // A new file has no index record, so note its name, its attributes and its content. If the file gets
        // committed, it has an index record after the restart, and any of the three may differ from that
        // record.
        IndexRecord record = index.record(file);
        if (record == null || !item.diskName().equals(record.diskName())) {
            notes.add(name(Part.NAME, file, item.diskName()));
        }
        if (item.isRead() && (record == null || !item.attributes().equals(record.attributes()))) {
            notes.add(attributes(item));
        }
        if (item.isRead() && (record == null || !item.content().equals(record.content()))) {
            notes.add(content(item));
        }
        IndexRecord base = record == null ? index.at(item.diskName()) : record;
        if (base != null
                && !item.content().isDirectory()
                && !(item.isRead() && item.content().equals(base.content()))) {
            claimed.add(rewritten(item, base));
        }
    }

    /// Reports that the sync to disk that followed [#write] has succeeded.
    void synced() {
        syncedClaims = claims;
    }

    // --- after a power loss ---

    /// Returns whether this node had read exactly this content from the file before the power loss.
    boolean hasContent(Item item) {
        return noted.contains(content(item));
    }

    /// Returns whether a program's edit of this file was synced to disk before the power loss. The edit must have
    /// been made under the same file name, and on top of the revision in `base`.
    boolean hasRewritten(Item item, IndexRecord base) {
        return noted.contains(rewritten(item, base));
    }

    boolean hasName(Item item) {
        return noted.contains(name(Part.NAME, item.inode(), item.diskName()));
    }

    /// Returns whether the file was synced to disk under its recorded name while its change waited for the commit.
    boolean wasDurable(IndexRecord record) {
        return noted.contains(name(Part.DURABLE, record.inode(), record.diskName()));
    }

    boolean hasAttributes(Item item) {
        return noted.contains(attributes(item));
    }

    boolean hasMissing(IndexRecord record) {
        return noted.contains(missing(record.inode()));
    }

    // --- checksums ---

    private static long content(Item item) {
        return of(Part.CONTENT, item.inode()).add(item.content()).value();
    }

    private static long name(Part part, Inode file, DiskName name) {
        return add(of(part, file), name.directory()).add(name.name().bytes()).value();
    }

    private static long attributes(Item item) {
        Attributes attributes = item.attributes();
        Checksum checksum = of(Part.ATTRIBUTES, item.inode())
                .add(attributes.mode())
                .add(attributes.mtimeNanos())
                .add(Bytes.utf8(attributes.owner()))
                .add(Bytes.utf8(attributes.group()));
        // Release 1.0.0 may have stored the checksum, so it must stay the same for a file without such attributes.
        return (attributes.extended().isEmpty()
                        ? checksum
                        : checksum.add(attributes.extended().encoded()))
                .value();
    }

    private static long missing(Inode file) {
        return of(Part.MISSING, file).value();
    }

    private static long rewritten(Item item, IndexRecord base) {
        return add(of(Part.REWRITTEN, item.diskName().directory()), base.revision())
                .add(item.diskName().name().bytes())
                .value();
    }

    private static Checksum of(Part part, Inode file) {
        return add(new Checksum().add(Bytes.utf8(part.name())), file);
    }

    private static Checksum add(Checksum checksum, Inode file) {
        return checksum.add(file.device())
                .add(file.number())
                .add(file.birthNanos())
                .add(file.name());
    }

    private static Checksum add(Checksum checksum, Revision revision) {
        return checksum.add(revision.logIndex()).add(revision.position());
    }
}

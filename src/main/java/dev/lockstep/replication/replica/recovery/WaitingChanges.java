package dev.lockstep.replication.replica.recovery;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Checksum;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;

/// Keeps notes in the folder index about the local changes that are waiting for their commit. After a power loss,
/// a noted change is known to be a program's work rather than damage, regardless of its timestamps.
///
/// Each note is a checksum of one part of a change, such as the content or the name. Only the control loop
/// changes the notes.
public final class WaitingChanges {
    private final FolderIndex index;
    private final Observation observation;
    private Set<Long> noted;
    /// The names whose files programs had rewritten at the last [#write]. `syncedRewritten` has the subset whose
    /// bytes a sync has made durable. Only that subset is stored in the notes.
    private Set<Long> rewritten = Set.of();
    private Set<Long> syncedRewritten = Set.of();
    private long seenChanges;

    private enum Part {
        CONTENT,
        NAME,
        ATTRIBUTES,
        MISSING,
        /// A sync has made a program's bytes at this name durable. Later content at the name continues that work.
        REWRITTEN
    }

    public WaitingChanges(FolderIndex index, Observation observation) {
        this.index = index;
        this.observation = observation;
        this.noted = index.notes().waiting();
    }

    // --- at sync points ---

    /// Returns whether [#write] may have new notes to write.
    boolean mayHaveChanged() {
        return observation.changes() != seenChanges || !noted.containsAll(syncedRewritten);
    }

    /// Replaces the notes with the current changes. The next sync of the file system makes both the notes and the
    /// changed files durable.
    ///
    /// @return whether a sync is needed, because the notes have changed or more files were rewritten
    boolean write() {
        seenChanges = observation.changes();
        Set<Long> now = new HashSet<>();
        Set<Long> names = new HashSet<>();
        for (Inode file : observation.differing()) {
            note(file, now, names);
        }
        boolean isAnyNew = !syncedRewritten.containsAll(names);
        rewritten = names;
        syncedRewritten = names.stream().filter(syncedRewritten::contains).collect(Collectors.toSet());
        now.addAll(syncedRewritten);
        boolean isChanged = !now.equals(noted);
        if (isChanged) {
            noted = now;
            index.notes().setWaiting(now);
        }
        return isChanged || isAnyNew;
    }

    private void note(Inode file, Set<Long> notes, Set<Long> names) {
        Item item = observation.item(file);
        if (item == null) {
            notes.add(missing(file));
            return;
        }
        // A new file gets all three notes, because it has a record after the restart if its proposal commits.
        IndexRecord record = index.record(file);
        if (record == null || !item.diskName().equals(record.diskName())) {
            notes.add(name(item));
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
            names.add(rewritten(item, base));
        }
    }

    /// Reports that the sync after [#write] has succeeded.
    void synced() {
        syncedRewritten = rewritten;
    }

    // --- after a power loss ---

    /// Returns whether this node had read exactly this content from the file before the power loss.
    boolean hasContent(Item item) {
        return noted.contains(content(item));
    }

    /// Returns whether a sync before the power loss had made a program's edit of `base` at this name durable.
    boolean hasRewritten(Item item, IndexRecord base) {
        return noted.contains(rewritten(item, base));
    }

    boolean hasName(Item item) {
        return noted.contains(name(item));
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

    private static long name(Item item) {
        return add(of(Part.NAME, item.inode()), item.diskName().directory())
                .add(item.diskName().name().bytes())
                .value();
    }

    private static long attributes(Item item) {
        Attributes attributes = item.attributes();
        return of(Part.ATTRIBUTES, item.inode())
                .add(attributes.mode())
                .add(attributes.mtimeNanos())
                .add(Bytes.utf8(attributes.owner()))
                .add(Bytes.utf8(attributes.group()))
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

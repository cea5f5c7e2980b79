package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.records.RecordCodec;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import java.util.Map;
import java.util.TreeMap;

/// Remembers the owner and permissions of recently deleted directories, from log format 8 on. A file that another
/// node has saved in such a directory brings the directory back, which must then be as private as before.
///
/// The records form a table with [#SLOTS] slots, and a directory displaces the one whose id has the same slot. They
/// hold neither names nor extended attributes, so an erasure need not find them.
final class DeletedDirectories {
    private static final int SLOTS = 1 << 17;
    /// What a directory gets if its record was displaced. An administrator can open it again.
    private static final Attributes FORGOTTEN = new Attributes(0700, 0, Attributes.ROOT, Attributes.ROOT);

    private static final Name NO_NAME = Name.of("-");

    private final OrderedStore.Records stored;
    private final Map<Bytes, Entry> added = new TreeMap<>();

    DeletedDirectories(OrderedStore.Records stored) {
        this.stored = stored;
    }

    void add(Entry directory) {
        Attributes all = directory.attributes();
        Attributes kept = new Attributes(all.mode(), 0, all.owner(), all.group());
        added.put(
                key(directory.id()),
                new Entry(
                        directory.id(),
                        EntryId.ROOT,
                        NO_NAME,
                        new Content.Directory(),
                        kept,
                        Revision.NONE,
                        Revision.NONE,
                        false));
    }

    /// Returns the attributes with which a deleted directory is created again.
    Attributes attributes(EntryId id) {
        Entry record = added.get(key(id));
        Bytes bytes = record == null ? stored.get(key(id)) : null;
        Entry found = bytes == null ? record : RecordCodec.entry(bytes);
        return found != null && found.id().equals(id) ? found.attributes() : FORGOTTEN;
    }

    void write(OrderedStore.Batch batch) {
        added.forEach((key, record) -> batch.put(key, RecordCodec.encode(record)));
    }

    private static Bytes key(EntryId id) {
        return Keys.deletedDirectory(Math.floorMod(id.value(), SLOTS));
    }
}

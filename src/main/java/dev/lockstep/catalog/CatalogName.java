package dev.lockstep.catalog;

import dev.lockstep.model.Entry;
import dev.lockstep.model.EntryId;
import dev.lockstep.model.Name;

/// A name in a directory of the catalog, taken or free.
public record CatalogName(EntryId parent, Name name) implements Comparable<CatalogName> {
    static CatalogName of(Entry entry) {
        return new CatalogName(entry.parent(), entry.name());
    }

    @Override
    public int compareTo(CatalogName other) {
        int order = parent.compareTo(other.parent);
        return order != 0 ? order : name.compareTo(other.name);
    }
}

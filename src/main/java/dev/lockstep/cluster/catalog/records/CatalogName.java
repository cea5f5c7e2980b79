package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import org.jspecify.annotations.Nullable;

/// A name within a directory of the catalog. An entry with this name does not have to exist.
public record CatalogName(EntryId parent, Name name) implements Comparable<CatalogName> {
    public static CatalogName of(Entry entry) {
        return new CatalogName(entry.parent(), entry.name());
    }

    @Override
    public int compareTo(CatalogName other) {
        int order = parent.compareTo(other.parent);
        return order != 0 ? order : name.compareTo(other.name);
    }

    /// Overridden for speed. The `equals` method that Java generates for records is slow under the C1 compiler.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof CatalogName that && parent.equals(that.parent) && name.equals(that.name);
    }

    @Override
    public int hashCode() {
        return 31 * parent.hashCode() + name.hashCode();
    }
}

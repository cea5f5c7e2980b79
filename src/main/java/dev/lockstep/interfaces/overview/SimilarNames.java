package dev.lockstep.interfaces.overview;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Checksum;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.CatalogName;
import dev.lockstep.interfaces.node.status.FindingCode;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;

/// Searches the catalog for two names in one directory that Windows or macOS would treat as one. One thread calls
/// [#update].
final class SimilarNames {
    /// The search takes at most this fraction of the time.
    private static final int PAUSE_FACTOR = 1_000;
    /// In a larger directory, the remaining names are compared only with these.
    private static final int NAMES_MAX = 50_000;

    private Set<Long> siblings = new HashSet<>();
    private EntryId directory = EntryId.ROOT;
    private long searchedIndex;
    private long nextNanos;
    private volatile Map<String, String> conditions = Map.of();

    /// Returns an example in the form of the node's report, or an empty map.
    Map<String, String> conditions() {
        return conditions;
    }

    /// @return whether a search was due
    boolean update(Catalog.View view, LongSupplier clock) {
        long begunNanos = clock.getAsLong();
        if (view.appliedIndex() == searchedIndex || (searchedIndex != 0 && begunNanos - nextNanos < 0)) {
            return false;
        }
        Map<String, String> found = new HashMap<>();
        view.forEachName((name, id) -> {
            if (found.isEmpty() && isRepeated(name)) {
                found.put(
                        FindingCode.SIMILAR_NAMES.text(),
                        view.path(id) + " differs from another name only in case or in its Unicode form");
            }
        });
        siblings.clear();
        conditions = found;
        searchedIndex = view.appliedIndex();
        nextNanos = begunNanos + PAUSE_FACTOR * (clock.getAsLong() - begunNanos);
        return true;
    }

    private boolean isRepeated(CatalogName name) {
        if (!name.parent().equals(directory)) {
            siblings = new HashSet<>();
            directory = name.parent();
        }
        long checksum = new Checksum()
                .add(Bytes.utf8(Name.folded(name.name().toString())))
                .value();
        return siblings.size() < NAMES_MAX ? !siblings.add(checksum) : siblings.contains(checksum);
    }
}

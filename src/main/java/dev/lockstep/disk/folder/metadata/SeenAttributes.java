package dev.lockstep.disk.folder.metadata;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.ExtendedAttributes;
import dev.lockstep.base.model.naming.AttributeSelection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The extended attributes of a local entry that the cluster replicates, as they were read from the disk.
///
/// @param selection the attributes that the cluster replicated at that time
/// @param isPartial whether attributes were left out, because together they exceed [ExtendedAttributes#BYTES_MAX]
public record SeenAttributes(AttributeSelection selection, ExtendedAttributes values, boolean isPartial) {
    /// Selects the attributes to replicate. If not all of them fit, the Windows permissions have priority, and
    /// then the smallest attributes. A large alternate data stream therefore never displaces the permissions.
    public static SeenAttributes of(LocalAttributes all, AttributeSelection selection) {
        List<Map.Entry<Bytes, Bytes>> selected = all.values().entrySet().stream()
                .filter(one -> selection.includes(one.getKey()))
                .sorted(Comparator.comparing(
                                (Map.Entry<Bytes, Bytes> one) -> !one.getKey().equals(ExtendedAttributes.NTACL))
                        .thenComparingInt(one -> one.getValue().size())
                        .thenComparing(Map.Entry::getKey))
                .toList();
        Map<Bytes, Bytes> fitting = new HashMap<>();
        int freeBytes = ExtendedAttributes.BYTES_MAX;
        for (Map.Entry<Bytes, Bytes> one : selected) {
            int bytes = ExtendedAttributes.sizeOf(one.getKey(), one.getValue());
            if (bytes <= freeBytes) {
                fitting.put(one.getKey(), one.getValue());
                freeBytes -= bytes;
            }
        }
        return new SeenAttributes(selection, ExtendedAttributes.of(fitting), fitting.size() < selected.size());
    }
}

package dev.lockstep.interfaces.overview;

import dev.lockstep.base.wire.Wire;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/// A directory that other members have added with `lockstep place` and that this member has not added. The
/// directory is only suggested to the administrator and never added automatically, because one member must not
/// choose paths on another member's machine.
///
/// @param directory the absolute path on the other members. The only validation is that the path starts with a
///     slash.
/// @param name the name of the directory at the top level of the folder
/// @param nodes the members that use this path, according to their latest reports
public record OfferedPlace(String directory, String name, List<String> nodes) {
    /// The maximum number of directories that are suggested from the report of one member.
    private static final int PLACES_MAX = 100;

    public OfferedPlace {
        nodes = List.copyOf(nodes);
    }

    /// Returns the directories that the administrator could add on this member with `lockstep place`. A directory
    /// is omitted if this member has already added a directory with the same name. The list is empty on a witness
    /// node, which stores no files.
    static List<OfferedPlace> of(ClusterFacts facts) {
        List<MemberFacts> self = facts.those(member -> member.node().equals(facts.node()) && !facts.isWitness(member));
        if (self.isEmpty()) {
            return List.of();
        }
        Set<String> own = self.getFirst().report().getPlacesList().stream()
                .map(Wire.NodeReport.Place::getName)
                .collect(Collectors.toSet());
        Map<List<String>, List<String>> holders = new LinkedHashMap<>();
        for (MemberFacts member : facts.members()) {
            member.report().getPlacesList().stream()
                    .filter(place -> !own.contains(place.getName())
                            && place.getDirectory().startsWith("/"))
                    .limit(PLACES_MAX)
                    .map(place -> List.of(place.getDirectory(), place.getName()))
                    .forEach(place -> holders.computeIfAbsent(place, _ -> new ArrayList<>())
                            .add(member.node()));
        }
        return holders.entrySet().stream()
                .map(one ->
                        new OfferedPlace(one.getKey().getFirst(), one.getKey().getLast(), one.getValue()))
                .toList();
    }
}

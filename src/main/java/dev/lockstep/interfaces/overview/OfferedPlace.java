package dev.lockstep.interfaces.overview;

import dev.lockstep.base.wire.Wire;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/// A place that other members have and this one lacks. It is advice only: a member must not choose the paths of
/// another.
///
/// @param directory an absolute path on those members; any text otherwise
/// @param name      at the top of the folder
/// @param nodes     the members that have it at this directory, by their last reports
public record OfferedPlace(String directory, String name, List<String> nodes) {
    /// Further places of one member are not offered.
    private static final int PLACES_MAX = 100;

    public OfferedPlace {
        nodes = List.copyOf(nodes);
    }

    /// A member that has the name at another directory lacks nothing, and neither does a witness.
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

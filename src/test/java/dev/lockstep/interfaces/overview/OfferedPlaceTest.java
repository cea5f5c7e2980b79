package dev.lockstep.interfaces.overview;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.wire.Wire;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class OfferedPlaceTest {
    private static final List<MemberFacts> MEMBERS = List.of(
            member("web1", true, Map.of("sites", "/etc/nginx/sites")),
            member("web2", true, Map.of("sites", "/opt/sites")),
            member("off", false, Map.of("sites", "/etc/nginx/sites")),
            member("mail", true, Map.of("aliases", "/etc/aliases.d", "option", "--remove")),
            member("new", true, Map.of()),
            member("witness", true, Map.of()));

    private static MemberFacts member(String node, boolean isAnswering, Map<String, String> directories) {
        Wire.NodeReport.Builder report = Wire.NodeReport.newBuilder().setVersion("1");
        directories.forEach((name, directory) -> report.addPlaces(
                Wire.NodeReport.Place.newBuilder().setName(name).setDirectory(directory)));
        return new MemberFacts(
                node,
                new Address(node, 8001),
                true,
                isAnswering,
                0,
                report.build(),
                MemberFacts.Speed.NONE,
                0,
                new MemberFacts.Motion(false, 0));
    }

    private static List<OfferedPlace> offeredTo(String node) {
        return OfferedPlace.of(new ClusterFacts(
                node, 0, "/srv/shared", 0, 0, 0, 0, List.of(), MEMBERS, Optional.of("witness"), Set.of(), List.of()));
    }

    @Test
    void newServerIsOfferedTheDirectoryPathsThatOtherServersReplicate() {
        assertThat(offeredTo("new"))
                .containsExactly(
                        new OfferedPlace("/etc/nginx/sites", "sites", List.of("web1", "off")),
                        new OfferedPlace("/opt/sites", "sites", List.of("web2")),
                        new OfferedPlace("/etc/aliases.d", "aliases", List.of("mail")));
    }

    @Test
    void replicationSuggestionsOmitDirectoriesThatTheServerAlreadyReplicates() {
        assertThat(offeredTo("web2")).extracting(OfferedPlace::name).containsExactly("aliases");
    }

    @Test
    void witnessIsNotOfferedAnyDirectoriesToReplicate() {
        assertThat(offeredTo("witness")).isEmpty();
    }
}

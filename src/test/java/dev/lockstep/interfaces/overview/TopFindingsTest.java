package dev.lockstep.interfaces.overview;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.wire.Wire;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class TopFindingsTest {
    private static MemberFacts member(String node, String owner, String lists) {
        Wire.Top.Builder top =
                Wire.Top.newBuilder().setOwner(owner).setGroup(owner).setLists(lists);
        return new MemberFacts(
                node,
                new Address(node, 8001),
                true,
                true,
                0,
                Wire.NodeReport.newBuilder().setVersion("1").setTop(top).build(),
                MemberFacts.Speed.NONE,
                0,
                new MemberFacts.Motion(false, 0));
    }

    private static List<String> named(MemberFacts... members) {
        ClusterFacts facts = new ClusterFacts(
                "web1",
                0,
                "/srv/shared",
                0,
                0,
                0,
                0,
                List.of(),
                List.of(members),
                Optional.empty(),
                Set.of(),
                List.of());
        return TopFindings.of(facts).stream()
                .map(found -> found.finding().subject())
                .toList();
    }

    @Test
    void privateDirectoryIsNotBlamedBesideOneThatEverybodyCanRead() {
        assertThat(named(member("web1", "alice", "u::rwx,g::-,o::-"), member("web2", "root", "u::rwx,g::rx,o::rx")))
                .containsExactly("web2");
    }

    @Test
    void privateDirectoriesOfDifferentOwnersAreBothReported() {
        assertThat(named(member("web1", "alice", "u::rwx,g::-,o::-"), member("web2", "bob", "u::rwx,g::-,o::-")))
                .containsExactly("web1", "web2");
    }
}

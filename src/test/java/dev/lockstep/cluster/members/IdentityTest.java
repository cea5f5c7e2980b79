package dev.lockstep.cluster.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.NodeHome;
import dev.lockstep.disk.state.StartRefused;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class IdentityTest {
    private static final Member SELF =
            new Member(new NodeId("node3"), new StoreId("0123456789abcdef"), new Address("127.0.0.1", 8003));

    @TempDir
    private Path directory;

    @Test
    void nodeIdentitySurvivesARoundTripToDisk() throws IOException {
        for (Identity identity : List.of(identity(List.of(SELF), 0), identity(List.of(), 2))) {
            identity.write(new DurableFiles(), directory);
            assertThat(Identity.read(directory)).contains(identity);
        }
    }

    /// With a reused incarnation number, the cluster would mistake the changes of the replacement node for
    /// changes that the lost node proposed.
    @Test
    void replacementNodeGetsHigherIncarnationNumbersThanTheLostNode() {
        assertThat(identity(List.of(SELF), 0).incarnation(1)).isEqualTo(1);
        for (int lost = 0; lost < 3; lost++) {
            long last = identity(List.of(), lost).incarnation(1_000_000);
            assertThat(identity(List.of(), lost + 1).incarnation(1)).isGreaterThan(last);
        }
    }

    /// The disk with the state directory may be mounted only after the service has started, so the service has to
    /// retry.
    @Test
    void missingStateDirectoryIsATemporaryStartupError() {
        NodeHome home = new NodeHome(SELF.node(), directory.resolve("folder"), directory.resolve("state"));
        assertThatThrownBy(() -> Identity.require(home))
                .isInstanceOfSatisfying(
                        StartRefused.class,
                        refused -> assertThat(refused.isForNow()).isTrue());
    }

    private static Identity identity(List<Member> members, int replacements) {
        return new Identity(new UUID(1, 2), SELF, members, replacements);
    }
}

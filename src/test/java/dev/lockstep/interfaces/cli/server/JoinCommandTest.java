package dev.lockstep.interfaces.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.StoreId;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.node.status.NodeStatus;
import org.junit.jupiter.api.Test;

final class JoinCommandTest {
    private static final StoreId SELF = new StoreId("2".repeat(32));

    private static Responses.Roster members(String store, boolean votes) {
        return ApiClient.read(
                "{\"members\": [{\"node\": \"server1\", \"store\": \"00aa\", \"votes\": true},"
                        + " {\"node\": \"server2\", \"store\": \"" + store + "\", \"votes\": " + votes + "}]}",
                Responses.Roster.class);
    }

    /// A new node can replace an old server with the same name. Until the new node has caught up, its member list
    /// still shows the old server.
    @Test
    void joiningNodeIsNotMistakenForAnOldMemberWithTheSameName() {
        assertThat(JoinCommand.isVoter(members("11aa", true), SELF)).isFalse();
        assertThat(JoinCommand.isVoter(members(SELF.value(), false), SELF)).isFalse();
        assertThat(JoinCommand.isVoter(members(SELF.value(), true), SELF)).isTrue();
    }

    @Test
    void progressHasNoNegativeIndexAndNoFallingTotal() {
        JoinCommand join = new JoinCommand();
        assertThat(join.progress(status(0, 0))).isEqualTo("waiting for the log");
        assertThat(join.progress(status(10, 245))).startsWith("10 of 245 files");
        assertThat(join.progress(status(20, 78))).startsWith("187 of 245 files");
    }

    private static NodeStatus status(int files, int total) {
        return ApiClient.read(
                "{\"appliedIndex\":-1,\"catchingUp\":{\"files\":%d,\"filesTotal\":%d}}".formatted(files, total),
                NodeStatus.class);
    }
}

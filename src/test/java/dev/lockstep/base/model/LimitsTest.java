package dev.lockstep.base.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class LimitsTest {
    private static final int KIBIBYTE = 1 << 10;

    /// Two nested size limits. An item of the inner size must fit within the outer size.
    ///
    /// @param inner describes the item that has to fit into `outer`
    /// @param spareBytes the bytes of `outer` that are reserved for overhead
    record Pair(String inner, long innerBytes, String outer, long outerBytes, int spareBytes) {}

    static List<Pair> table() {
        return List.of(
                new Pair("a name", Name.BYTES_MAX, "a path", Limits.PATH_BYTES_MAX, 0),
                new Pair(
                        "a small file",
                        Limits.INLINE_BYTES_MAX,
                        "the file data in a proposal",
                        Limits.PROPOSAL_CONTENT_BYTES_MAX,
                        0),
                new Pair(
                        "the file data in a proposal plus the file names of 64 changes",
                        Limits.PROPOSAL_CONTENT_BYTES_MAX + (long) Proposal.GROUP_MAX * Limits.PATH_BYTES_MAX,
                        "a command",
                        Limits.COMMAND_BYTES_MAX,
                        Proposal.GROUP_MAX * KIBIBYTE),
                new Pair(
                        "the file names in one change",
                        (long) Limits.CHANGE_NAMES_MAX * Name.BYTES_MAX,
                        "a command",
                        Limits.COMMAND_BYTES_MAX,
                        Limits.CHANGE_NAMES_MAX * 20),
                new Pair(
                        "a command",
                        Limits.COMMAND_BYTES_MAX,
                        "a Raft log entry",
                        Limits.LOG_ENTRY_BYTES_MAX,
                        KIBIBYTE),
                new Pair(
                        "a command", Limits.COMMAND_BYTES_MAX, "a call to the leader", Limits.CALL_BYTES_MAX, KIBIBYTE),
                new Pair(
                        "a Raft log entry",
                        Limits.LOG_ENTRY_BYTES_MAX,
                        "the Raft log buffer",
                        Limits.LOG_BUFFER_BYTES_MAX,
                        8),
                new Pair(
                        "a Raft log entry",
                        Limits.LOG_ENTRY_BYTES_MAX,
                        "the Raft log queue",
                        Limits.LOG_QUEUE_BYTES_MAX,
                        0),
                new Pair(
                        "a Raft log entry", Limits.LOG_ENTRY_BYTES_MAX, "a message", Limits.MESSAGE_BYTES_MAX, 1 << 20),
                new Pair("a call", Limits.CALL_BYTES_MAX, "a message", Limits.MESSAGE_BYTES_MAX, KIBIBYTE));
    }

    @ParameterizedTest
    @MethodSource("table")
    void eachPayloadSizeLimitFitsWithinTheLimitOfItsContainer(Pair pair) {
        assertThat(pair.innerBytes() + pair.spareBytes())
                .as("%s fits into %s", pair.inner(), pair.outer())
                .isLessThanOrEqualTo(pair.outerBytes());
    }
}

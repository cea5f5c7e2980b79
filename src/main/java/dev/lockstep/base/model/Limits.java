package dev.lockstep.base.model;

import java.util.List;

/// The bounds that a change passes between a program's write and the folders of the other nodes, from the inside to
/// the outside: a name in a path, a path in a change, changes and small contents in a proposal, a proposal in a
/// command, a command in an entry of the log, entries in a message.
///
/// Each has to fit into the next one. [#TABLE] has these pairs, and a test compares them: a bound that is larger
/// than the next one makes changes that can never be agreed on.
public final class Limits {
    /// Of a path that programs can use as a whole. Longer ones are replicated, too; then fewer changes fit together.
    public static final int PATH_BYTES_MAX = 4095;

    /// Of the [RelativePath#weight] of the paths in one list, which ends early then: 10,000 usual paths have less.
    public static final int LIST_WEIGHT_MAX = 12 << 20;

    /// The maximum number of entries that a node lists when it cannot write them to its folder.
    public static final int REFUSALS_MAX = 100;

    /// Files up to this size travel in the log; the contents of larger ones travel beside it.
    public static final int INLINE_BYTES_MAX = 32 << 10;
    /// Of the contents in one proposal.
    public static final int PROPOSAL_CONTENT_BYTES_MAX = 512 << 10;
    /// Of names in one change that moves or deletes many entries.
    public static final int CHANGE_NAMES_MAX = 3800;

    /// Of a command that is proposed to the log. Released builds cannot read an entry of the log again whose
    /// size is within 8 bytes of 1 MiB, and take no larger ones.
    public static final int COMMAND_BYTES_MAX = (1 << 20) - 1024;
    /// Of an entry of the log: the command, its term and index, and who proposed it. Entries that a released build
    /// has written must fit, too.
    public static final int LOG_ENTRY_BYTES_MAX = (1 << 20) + 1024;
    /// Of the buffer through which entries are written to the log, each with its size and a checksum.
    public static final int LOG_BUFFER_BYTES_MAX = 2 << 20;
    /// Of entries that wait for the log's disk or for a majority.
    public static final int LOG_QUEUE_BYTES_MAX = 8 << 20;

    /// Of a request or an answer in a call between nodes.
    public static final int CALL_BYTES_MAX = 4 << 20;
    /// Of a message that carries entries of the log, or a call.
    public static final int MESSAGE_BYTES_MAX = 8 << 20;

    private static final int KIBIBYTE = 1 << 10;

    /// @param inner has to fit into `outer`
    /// @param spareBytes of `outer` that are needed for other things
    record Pair(String inner, long innerBytes, String outer, long outerBytes, int spareBytes) {}

    static final List<Pair> TABLE = List.of(
            new Pair("a name", Name.BYTES_MAX, "a path", PATH_BYTES_MAX, 0),
            new Pair("a small file", INLINE_BYTES_MAX, "the contents of a proposal", PROPOSAL_CONTENT_BYTES_MAX, 0),
            new Pair(
                    "the contents of a proposal, and the names of 64 changes",
                    PROPOSAL_CONTENT_BYTES_MAX + (long) Proposal.GROUP_MAX * PATH_BYTES_MAX,
                    "a command",
                    COMMAND_BYTES_MAX,
                    Proposal.GROUP_MAX * KIBIBYTE),
            new Pair(
                    "the names of a change",
                    (long) CHANGE_NAMES_MAX * Name.BYTES_MAX,
                    "a command",
                    COMMAND_BYTES_MAX,
                    CHANGE_NAMES_MAX * 20),
            new Pair("a command", COMMAND_BYTES_MAX, "an entry of the log", LOG_ENTRY_BYTES_MAX, KIBIBYTE),
            new Pair("a command", COMMAND_BYTES_MAX, "a call to the leader", CALL_BYTES_MAX, KIBIBYTE),
            new Pair("an entry of the log", LOG_ENTRY_BYTES_MAX, "the buffer of the log", LOG_BUFFER_BYTES_MAX, 8),
            new Pair("an entry of the log", LOG_ENTRY_BYTES_MAX, "the queue of the log", LOG_QUEUE_BYTES_MAX, 0),
            new Pair("an entry of the log", LOG_ENTRY_BYTES_MAX, "a message", MESSAGE_BYTES_MAX, 1 << 20),
            new Pair("a call", CALL_BYTES_MAX, "a message", MESSAGE_BYTES_MAX, KIBIBYTE));

    private Limits() {}
}

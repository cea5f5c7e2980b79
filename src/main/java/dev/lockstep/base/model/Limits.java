package dev.lockstep.base.model;

/// The size limits for replicating a change from one node to the others. The limits apply to items that contain
/// each other. A name is part of a path, and a path is part of a change. A proposal contains changes and the data
/// of small files. A proposal is encoded as a command, which becomes a Raft log entry. Log entries are sent in
/// network messages.
///
/// The largest possible item must always fit into the enclosing item. Otherwise some changes could never be
/// committed. `LimitsTest` lists these pairs of limits and checks each pair.
public final class Limits {
    /// The maximum length of a path that programs can pass to a system call. Longer paths are replicated too, but
    /// a proposal can then hold fewer changes.
    public static final int PATH_BYTES_MAX = 4095;

    /// The maximum memory, in bytes, that a list of paths in one response may occupy. [RelativePath#weight]
    /// estimates the memory per path. A longer list is truncated. A list of 10,000 typical paths stays below this
    /// limit.
    public static final int LIST_WEIGHT_MAX = 12 << 20;

    /// A node reports the files that it cannot write to its folder. This is the maximum number of files in that
    /// report.
    public static final int REFUSALS_MAX = 100;

    /// The maximum size of a file whose content is stored in the log. Larger files are transferred separately.
    public static final int INLINE_BYTES_MAX = 32 << 10;
    /// The maximum total size of the file contents in one proposal.
    public static final int PROPOSAL_CONTENT_BYTES_MAX = 512 << 10;
    /// The maximum total number of path components (names) in all paths of one change. This limits changes that
    /// move or delete many entries.
    public static final int CHANGE_NAMES_MAX = 3800;

    /// The maximum size of a command that is proposed to the log. The limit is slightly below 1 MiB, because
    /// released versions cannot read log entries that are larger than 1 MiB minus 8 bytes.
    public static final int COMMAND_BYTES_MAX = (1 << 20) - 1024;
    /// The maximum size of a Raft log entry, including the command, term, index and proposer. The limit must also
    /// be large enough for the entries that earlier releases have written.
    public static final int LOG_ENTRY_BYTES_MAX = (1 << 20) + 1024;
    /// The size of the log's write buffer. Each entry in the buffer also needs space for its length and a
    /// checksum.
    public static final int LOG_BUFFER_BYTES_MAX = 2 << 20;
    /// The maximum total size of the log entries that are waiting to be written to disk or confirmed by a
    /// majority.
    public static final int LOG_QUEUE_BYTES_MAX = HeapBudget.LOG_QUEUE.bytes();

    /// The maximum size of a request or a response in a call between nodes.
    public static final int CALL_BYTES_MAX = 4 << 20;
    /// The maximum size of a network message. A message carries either Raft log entries or a call between nodes.
    public static final int MESSAGE_BYTES_MAX = 8 << 20;

    /// The maximum number of files that a mirror requests at once. Their ids fit into a URL of 8 KiB.
    public static final int BATCH_FILES_MAX = 400;

    /// A mirror requests a larger file alone, so that its download can be resumed.
    public static final int BATCH_FILE_BYTES_MAX = 1 << 20;

    private Limits() {}
}

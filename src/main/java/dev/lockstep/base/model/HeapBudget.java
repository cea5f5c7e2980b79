package dev.lockstep.base.model;

/// The heap budget of a node with one folder. Each queue and cache that can grow with the number of files takes its
/// limit from one of these shares, and estimates the size of its elements. Each constant says what happens when its
/// share is used up.
///
/// The shares are upper bounds, and a burst fills only some of them. The inotify watches are outside the budget,
/// because every directory needs one.
public enum HeapBudget {
    /// Events that the control loop has not taken yet. Further events are dropped, and a scan finds their changes.
    EVENTS(4),
    /// Paths and subtrees that wait for a scan. The control loop stops taking events.
    DIRTY_PATHS(6),
    /// The names in the directories that are being scanned. Further names are spilled to disk.
    LISTINGS(2),
    /// Changed files that wait to be read. The latest ones are spilled to disk.
    SCAN_QUEUE(8),
    /// The order of deletions and renames. It is spilled to disk for ordered directories, and estimated for others.
    NAME_EVENTS(4),
    /// Local changes between their scan and their commit. Further files stay unread in the scan queue.
    LOCAL_CHANGES(16),
    /// The bytes of small files between their scan and their proposal. The oldest are read again later.
    OUTGOING_CONTENTS(8),
    /// Raft log entries that are not stored on a majority yet. Further proposals wait.
    LOG_QUEUE(8),
    /// The open segment of the Raft log, and the cached closed segments. Older entries are read from disk.
    LOG_CACHE(12),
    /// Commits that the control loop has not planned yet. Applying the log waits.
    COMMITS(8),
    /// Entries that have to be written to the folder. The latest ones are spilled to disk.
    REMOTE_CHANGES(8),
    /// The bytes of small committed files. The oldest are written to disk.
    INCOMING_CONTENTS(12),
    /// Small files that are being downloaded. Further downloads wait.
    DOWNLOADS(4),
    /// Records of the folder index. The least recently used are evicted.
    INDEX_CACHE(8),
    /// Entries of the catalog. The least recently used are evicted.
    CATALOG_CACHE(2),
    /// The paths of directories, and whether they are ordered. The caches are cleared.
    DIRECTORY_CACHES(5),
    /// The latencies of recent edits. The oldest are forgotten.
    EDIT_TRACES(1),
    /// Requests to the HTTP API. Further requests are refused.
    REQUESTS(32);

    /// The sum of all shares. A new share has to be taken from the others.
    public static final int TOTAL_BYTES = 148 << 20;

    private final int bytes;

    HeapBudget(int mebibytes) {
        this.bytes = mebibytes << 20;
    }

    public int bytes() {
        return bytes;
    }
}

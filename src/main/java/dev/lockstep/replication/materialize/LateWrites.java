package dev.lockstep.replication.materialize;

import dev.lockstep.disk.content.StoredFiles;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.replication.materialize.DoubtfulFiles.Displaced;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Detects writes to replaced files that are already in the history. Without a file lease, the node never learns
/// that no program has such a file open. [DoubtfulFiles] therefore passes the file on to this class when it
/// removes the file from the staging directory.
///
/// A file is watched until the history no longer has its inode, or until the node stops. The watch holds neither
/// a name nor a descriptor, so it does not delay pruning or an erasure. Only the control loop uses this class.
final class LateWrites {
    /// The maximum number of watched files. If there are more, the oldest file is no longer watched.
    private static final int WATCHED_MAX = 10_000;

    /// The number of files that one call of [#checkSome] examines.
    private static final int BATCH_MAX = 500;

    private static final Logger log = LoggerFactory.getLogger(LateWrites.class);

    private final StoredFiles history;
    private final BiConsumer<Displaced, Stamp> written;
    /// The files that the current round has examined. All of them are older than those in [#ahead].
    private final Deque<Watched> checked = new ArrayDeque<>();

    private final Deque<Watched> ahead = new ArrayDeque<>();

    private record Watched(Displaced displaced, Stamp stamp) {}

    /// @param written receives a changed file with its earlier stat data, after the file has got its name in the
    ///     staging directory back
    LateWrites(StoredFiles history, BiConsumer<Displaced, Stamp> written) {
        this.history = history;
        this.written = written;
    }

    /// @param stamp the stat data of the unchanged file, with the owner that it had in the folder
    void watch(Displaced displaced, Stamp stamp) {
        ahead.addLast(new Watched(displaced, stamp));
        if (checked.size() + ahead.size() > WATCHED_MAX) {
            (checked.isEmpty() ? ahead : checked).removeFirst();
        }
    }

    boolean isEmpty() {
        return checked.isEmpty() && ahead.isEmpty();
    }

    void checkSome() {
        if (ahead.isEmpty()) {
            beginRound();
        }
        check(BATCH_MAX);
    }

    void checkAll() {
        beginRound();
        check(WATCHED_MAX);
    }

    private void beginRound() {
        while (!checked.isEmpty()) {
            ahead.addFirst(checked.removeLast());
        }
    }

    private void check(int limit) {
        for (int left = Math.min(limit, ahead.size()); left > 0; left--) {
            Watched one = ahead.removeFirst();
            try {
                check(one);
            } catch (IOException failed) {
                log.atWarn()
                        .addKeyValue("path", one.displaced().path())
                        .addKeyValue("cause", failed.toString())
                        .log("cannot check whether a program wrote to a replaced file in the history");
            }
        }
    }

    private void check(Watched one) throws IOException {
        Displaced displaced = one.displaced();
        Stamp now = history.statDisplaced(displaced.content().digest(), one.stamp());
        if (now == null) {
            return;
        }
        // The ctime proves nothing, because the node changes the links and the owner of a history file.
        if (now.sizeBytes() == one.stamp().sizeBytes()
                && now.mtimeNanos() == one.stamp().mtimeNanos()) {
            checked.addLast(one);
        } else {
            history.linkBack(displaced.content().digest(), displaced.file().path(), now, one.stamp());
            written.accept(displaced, one.stamp());
        }
    }
}

package dev.lockstep.replication.replica.outbound;

import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Lists the files that the folder index has below missing directories. A scan reports only the top of a deleted tree.
/// Each tree is listed once, and plans find whatever is left of it. Only the control loop uses this class.
final class DeletedTreeWalk {
    private final FolderIndex index;
    private final int directoriesMax;
    private final Set<Inode> tops = new HashSet<>();
    private final Deque<Inode> directories = new ArrayDeque<>();
    private final Deque<Inode> ahead = new ArrayDeque<>();
    private Cursor<IndexRecord> children = nothing();
    private long taken;

    /// @param directoriesMax the most directories that wait to be listed, or that one call searches for files
    DeletedTreeWalk(FolderIndex index, int directoriesMax) {
        this.index = index;
        this.directoriesMax = directoriesMax;
    }

    /// Sets the directories that are missing now, and adds the new ones to the walk.
    void setMissing(Set<Inode> missing) {
        tops.retainAll(missing);
        if (tops.isEmpty()) {
            stop();
        }
        missing.stream().filter(tops::add).forEach(this::add);
    }

    private void add(Inode directory) {
        if (directories.size() < directoriesMax) {
            directories.push(directory);
        }
    }

    /// Returns whether more than this many files have been or will be listed since no directory was missing.
    boolean hasMoreThan(int files) {
        readAhead(files + 1 - taken);
        return taken + ahead.size() > files;
    }

    /// Returns the current records of up to `limit` further files.
    List<IndexRecord> next(int limit) {
        readAhead(limit);
        List<IndexRecord> files = new ArrayList<>();
        while (files.size() < limit && !ahead.isEmpty()) {
            Optional.ofNullable(index.record(ahead.removeFirst())).ifPresent(files::add);
            taken++;
        }
        return files;
    }

    boolean hasNext() {
        readAhead(1);
        return !ahead.isEmpty();
    }

    private void readAhead(long files) {
        int opened = 0;
        while (ahead.size() < files && (children.hasNext() || (!directories.isEmpty() && opened < directoriesMax))) {
            if (!children.hasNext()) {
                opened++;
                children = index.children(directories.pop());
            } else if (children.peek().content().isDirectory()) {
                Optional.of(children.next().inode())
                        .filter(one -> !tops.contains(one))
                        .ifPresent(this::add);
            } else {
                ahead.addLast(children.next().inode());
            }
        }
    }

    private void stop() {
        taken = 0;
        ahead.clear();
        directories.clear();
        children = nothing();
    }

    private static Cursor<IndexRecord> nothing() {
        return new Cursor<>((_, _) -> List.of());
    }
}

package dev.lockstep.history.verify;

import dev.lockstep.base.model.Content;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Iterates over the files in the folder index, holding one page in memory. The end of the iteration is fixed
/// when the cursor is opened, so the iteration finishes even if the folder keeps growing. Not thread-safe.
final class FileCursor {
    static final int PAGE_RECORDS = 512;

    private final FolderIndex index;
    private final Deque<Inode> page = new ArrayDeque<>();
    private final Inode last;
    private final long total;
    private Inode position;

    /// Opens the cursor. To count the files, this reads the remaining part of the folder index once.
    ///
    /// @param after the last file that an earlier cursor returned, or [Inode#ROOT] to start with the first file
    FileCursor(FolderIndex index, Inode after) {
        this.index = index;
        this.position = after;
        Inode seen = after;
        long files = 0;
        List<IndexRecord> records = index.recordsBetween(seen, null, PAGE_RECORDS);
        while (!records.isEmpty()) {
            files += files(records).size();
            seen = records.getLast().inode();
            records = index.recordsBetween(seen, null, PAGE_RECORDS);
        }
        this.last = seen;
        this.total = files;
    }

    /// Returns the number of files that were left to visit when the cursor was opened.
    long total() {
        return total;
    }

    /// @return the next file, or null if all files have been visited
    @Nullable
    Inode next() {
        while (page.isEmpty() && !position.equals(last)) {
            List<IndexRecord> records = index.recordsBetween(position, last, PAGE_RECORDS);
            page.addAll(files(records));
            position = records.isEmpty() ? last : records.getLast().inode();
        }
        return page.pollFirst();
    }

    private static List<Inode> files(List<IndexRecord> records) {
        return records.stream()
                .filter(record -> record.content() instanceof Content.File)
                .map(IndexRecord::inode)
                .toList();
    }
}

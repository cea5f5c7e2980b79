package dev.lockstep.history.query;

import dev.lockstep.base.model.Limits;
import dev.lockstep.cluster.catalog.records.JournalLine;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/// Receives journal records in log order, and keeps just enough of the newest records to fill a page (see
/// [JournalLine#isFull]). The records of one commit are never split. Not thread-safe.
final class NewestLines {
    private final int count;
    private final Deque<OneCommit> commits = new ArrayDeque<>();
    private int size;
    private long weight;

    private static final class OneCommit {
        private final List<JournalLine> lines = new ArrayList<>();
        private long weight;
    }

    NewestLines(int count) {
        this.count = count;
    }

    void add(JournalLine line) {
        if (commits.isEmpty() || commits.getLast().lines.getFirst().logIndex() != line.logIndex()) {
            commits.add(new OneCommit());
        }
        commits.getLast().lines.add(line);
        commits.getLast().weight += line.weight();
        size++;
        weight += line.weight();
        while (size - commits.getFirst().lines.size() >= count
                || weight - commits.getFirst().weight >= Limits.LIST_WEIGHT_MAX) {
            OneCommit oldest = commits.removeFirst();
            size -= oldest.lines.size();
            weight -= oldest.weight;
        }
    }

    List<JournalLine> lines() {
        return commits.stream().flatMap(commit -> commit.lines.stream()).toList();
    }
}

package dev.lockstep.replication.replica;

import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The files whose local changes one barrier waits for. A program may rename another file over such a file before its
/// change is committed. The barrier then waits for the other file instead. Only the control loop uses this class.
final class AwaitedFiles {
    private final Observation observation;
    private final FolderIndex index;

    /// The state in which each file was last seen, or null if it has been missing all along.
    private final Map<Inode, @Nullable Item> files = new HashMap<>();

    AwaitedFiles(Observation observation, FolderIndex index, Set<Inode> changed) {
        this.observation = observation;
        this.index = index;
        changed.forEach(file -> files.put(file, null));
    }

    Set<Inode> files() {
        return Collections.unmodifiableSet(files.keySet());
    }

    /// Forgets the files that need no wait, and adds their successors. Call this in each turn.
    void update(Predicate<Inode> needsNoWait) {
        List<Item> successors = new ArrayList<>();
        files.replaceAll(
                (file, before) -> Optional.ofNullable(observation.item(file)).orElse(before));
        files.entrySet().removeIf(one -> {
            boolean isOver = needsNoWait.test(one.getKey());
            if (isOver) {
                Optional.ofNullable(one.getValue()).flatMap(this::successor).ifPresent(successors::add);
            }
            return isOver;
        });
        successors.stream()
                .filter(next -> !needsNoWait.test(next.inode()))
                .forEach(next -> files.put(next.inode(), next));
    }

    /// Returns the file that has the name now, unless the given state was committed.
    private Optional<Item> successor(Item last) {
        IndexRecord record = index.at(last.diskName());
        boolean isCommitted = record != null
                && last.isRead()
                && last.content().equals(record.content())
                && last.attributes().equals(record.attributes());
        return isCommitted ? Optional.empty() : Optional.ofNullable(observation.at(last.diskName()));
    }
}

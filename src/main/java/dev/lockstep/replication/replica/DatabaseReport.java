package dev.lockstep.replication.replica;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.sqlite.CompanionFile;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.RemoteChange;
import dev.lockstep.replication.scan.Scans;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// The state of the databases in this node's folder.
///
/// @param contested the databases that are written here while another server's version waits
/// @param warnings the databases that are not protected, or are too large
/// @param lag how long the oldest transaction has waited to leave this node, or to be written to its folder
public record DatabaseReport(List<RelativePath> contested, List<Problem> warnings, Duration lag) {
    private static final long IMAGE_BYTES_MAX = 250_000_000;

    static DatabaseReport of(FolderTrees trees, Scans scans, List<Problem> unplaceable, long nowNanos) {
        List<Problem> warnings = new ArrayList<>(scans.unprotectedDatabases());
        List<RelativePath> contested = new ArrayList<>();
        List<RelativePath> blocked = unplaceable.stream().map(Problem::path).toList();
        for (Problem database : warnings) {
            if (blocked.stream()
                    .anyMatch(path -> path.startsWith(database.path())
                            || CompanionFile.pathsBeside(database.path()).anyMatch(path::equals))) {
                contested.add(database.path());
            }
        }
        Map<RelativePath, Long> unsent = scans.databases().unsent();
        long lagNanos = unsent.values().stream().max(Long::compare).orElse(0L);
        for (Inode file : trees.index().databases().all()) {
            IndexRecord record = trees.index().record(file);
            RelativePath path = record == null ? null : trees.index().path(record);
            if (record == null || path == null) {
                continue;
            }
            if (trees.index().databases().fork(record).isPresent()
                    || (unsent.containsKey(path) && blocked.contains(path))) {
                contested.add(path);
            }
            RemoteChange.Since waiting = trees.incoming().since(record.id());
            lagNanos = Math.max(lagNanos, waiting == null ? 0 : nowNanos - waiting.nanos());
            if (record.content() instanceof Content.File image && image.sizeBytes() > IMAGE_BYTES_MAX) {
                warnings.add(
                        new Problem(
                                path,
                                "this SQLite database is larger than 250 MB, so its copies can be many minutes old; raise database-rate, or replicate it with another tool"));
            }
        }
        return new DatabaseReport(List.copyOf(contested), List.copyOf(warnings), Duration.ofNanos(lagNanos));
    }
}

package dev.lockstep.history.query;

import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.index.Workspace;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/// Reports the size of the current files and of the old versions for each entry of a directory. Thread-safe; the
/// methods block.
public final class DiskUsage {
    private final Catalog catalog;
    private final ReadPoint readPoint;
    private final Function<List<Digest>, Set<Digest>> kept;
    private final Workspace workspace;

    /// @param kept selects the file contents that have not been pruned
    public DiskUsage(
            Catalog catalog, ReadPoint readPoint, Function<List<Digest>, Set<Digest>> kept, Workspace workspace) {
        this.catalog = catalog;
        this.readPoint = readPoint;
        this.kept = kept;
        this.workspace = workspace;
    }

    /// @param limit the maximum number of entries in the report
    public ReadResult<UsageReport> of(RelativePath path, int limit, boolean isLocal) throws InterruptedException {
        if (readPoint.index(isLocal).isEmpty()) {
            return new ReadResult.NoQuorum<>();
        }
        try (Workspace.Scope scope = workspace.scope()) {
            return catalog.walk(view -> new UsageCount(view, path, kept, scope).report(limit));
        }
    }
}

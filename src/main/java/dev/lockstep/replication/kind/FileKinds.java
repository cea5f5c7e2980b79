package dev.lockstep.replication.kind;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.KindMerge;
import dev.lockstep.replication.reconcile.Step;
import java.io.IOException;

/// Selects the [Handling] of a file. That is normally the handling of its recorded kind, but a later kind in the order
/// plain, growing, database may claim the file. Only the control loop uses this class.
public final class FileKinds implements KindMerge {
    private final Handling growing;
    private final Handling databases;
    private final LiveFiles live;

    public FileKinds(Handling growing, Handling databases, LiveFiles live) {
        this.growing = growing;
        this.databases = databases;
        this.live = live;
    }

    public Handling of(FileKind kind) {
        return switch (kind) {
            case FileKind.Plain _ -> Handling.PLAIN;
            case FileKind.Growing _ -> growing;
            case FileKind.Database _ -> databases;
        };
    }

    public LiveFiles live() {
        return live;
    }

    public ScanResult capture(Handling.FoundFile file) throws IOException {
        IndexRecord record = file.record();
        Handling handling = databases.claims(file) ? databases : of(record == null ? FileKind.PLAIN : record.kind());
        return handling.capture(file);
    }

    /// See [Handling#place].
    public StepResult place(Step.OnItem step, Location at, Io.Function<Step.OnItem, StepResult> plain)
            throws IOException {
        return of(step, at).place(step, at, plain);
    }

    /// Returns whether [#place] would run the step as for a plain file, and do nothing else.
    public boolean isPlacedPlainly(Step.OnItem step, Location at) throws IOException {
        return of(step, at).equals(Handling.PLAIN);
    }

    private Handling of(Step.OnItem step, Location at) throws IOException {
        return databases.claims(step, at)
                ? databases
                : growing.claims(step, at) ? growing : of(step.item().kind());
    }

    /// See [Handling#arriving]. A new file has not grown yet.
    public IndexRecord arriving(Entry entry, IndexRecord record, Location staged, RelativePath to) throws IOException {
        return databases.arriving(entry, record, staged, to);
    }

    /// See [Handling#hasFlushed].
    public boolean hasFlushed(RelativePath path, Stamp stamp) {
        return databases.hasFlushed(path, stamp);
    }

    @Override
    public Merge merge(Catalog.View catalog, IndexRecord base, Item item, Entry entry) {
        return of(item.kind()).merge(catalog, base, item, entry);
    }

    @Override
    public Neighbour neighbourOf(Catalog.View catalog, IndexRecord record) {
        return databases.neighbourOf(catalog, record);
    }

    @Override
    public boolean precedesRename(Catalog.View catalog, Entry entry) {
        return databases.precedesRename(catalog, entry);
    }
}

package dev.lockstep.simulation;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.disk.content.ContentCheck;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.disk.folder.metadata.Kind;
import java.io.IOException;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Set;
import java.util.TreeSet;

/// Determines which file contents a user can still retrieve. The content of a file is retrievable if
/// `lockstep log` would list it and some node has its bytes. It is not enough that the bytes exist somewhere in a
/// state directory.
final class Findable {
    private final Simulation simulation;
    private final Set<Digest> named = new HashSet<>();
    private final Iterator<RelativePath> unasked;

    /// @param paths every path that has ever appeared in the journal
    Findable(Simulation simulation, Set<RelativePath> paths) {
        this.simulation = simulation;
        Set<RelativePath> all = new TreeSet<>(paths);
        Oracle.eachFile(simulation.machines().getFirst().folder(), RelativePath.ROOT, (path, _) -> all.add(path));
        this.unasked = all.iterator();
    }

    boolean has(Digest digest, Kind kind) {
        while (!named.contains(digest) && unasked.hasNext()) {
            addVersions(unasked.next());
        }
        return named.contains(digest) && (kind == Kind.SYMLINK || isOnAnyNode(digest));
    }

    private void addVersions(RelativePath path) {
        for (SimulatedMachine machine : simulation.machines()) {
            new Catalog(machine.catalogStore())
                    .walk(view -> view.versions(path).records())
                    .forEach(line ->
                            line.state().map(HistoryRecord.State::content).ifPresent(this::add));
        }
    }

    private void add(Content content) {
        switch (content) {
            case Content.File file -> named.add(file.digest());
            case Content.Symlink link -> named.add(Digest.of(link.target()));
            case Content.Directory() -> {}
        }
    }

    private boolean isOnAnyNode(Digest digest) {
        return simulation.machines().stream()
                .map(SimulatedMachine::process)
                .anyMatch(process -> process != null && holds(process.contents(), digest));
    }

    private boolean holds(ContentStore store, Digest digest) {
        try (OpenContent open = store.open(digest, ContentCheck.STORED_FILES)) {
            return open != null
                    && simulation
                            .ledger()
                            .digests()
                            .of(open.first(open.sizeBytes()))
                            .equals(digest);
        } catch (IOException unreadable) {
            return false;
        }
    }
}

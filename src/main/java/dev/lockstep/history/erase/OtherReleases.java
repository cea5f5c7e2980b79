package dev.lockstep.history.erase;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.naming.LinkTargets;
import dev.lockstep.base.model.naming.ReleasePaths;
import dev.lockstep.cluster.catalog.Catalog;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Supplier;

/// Finds the copies of an erased path in the other releases of a published directory. They are separate files, so the
/// erasure does not affect them. Not thread-safe.
final class OtherReleases {
    private static final int PATHS_MAX = 100;

    private final RelativePath erased;
    private final Optional<RelativePath> release;
    private final SortedSet<String> found = new TreeSet<>();

    OtherReleases(Catalog.View view, RelativePath erased) {
        this.erased = erased;
        this.release = ReleasePaths.releaseOf(erased).filter(own -> !own.equals(erased));
        // Erasing the symlink itself affects none of its releases.
        view.find(erased)
                .flatMap(link -> new LinkTargets(Bytes.EMPTY).of(erased, link.content()))
                .flatMap(ReleasePaths::directoryOf)
                .ifPresent(all -> found.add(all.toString()));
    }

    /// Examines a current or old version that is kept. Its path is looked up only if necessary.
    void consider(Supplier<RelativePath> lookUp) {
        if (release.isEmpty() || found.size() == PATHS_MAX) {
            return;
        }
        RelativePath own = release.get();
        RelativePath path = lookUp.get();
        if (path.depth() >= erased.depth() && !path.startsWith(own)) {
            RelativePath copy =
                    own.parent().child(path.names().get(own.depth() - 1)).resolve(erased.relativeTo(own));
            if (path.startsWith(copy)) {
                found.add(copy.toString());
            }
        }
    }

    List<String> paths() {
        return List.copyOf(found);
    }
}

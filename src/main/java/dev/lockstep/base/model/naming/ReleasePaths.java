package dev.lockstep.base.model.naming;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// The layout that `lockstep publish` creates: the symlink `NAME` points to a directory in `NAME.releases`.
public final class ReleasePaths {
    public static final String SUFFIX = ".releases";

    private ReleasePaths() {}

    /// Returns the outermost directory of releases that is the path or contains it. Other deployment tools call that
    /// directory `releases`.
    public static Optional<RelativePath> directoryOf(RelativePath path) {
        return outermost(path, name -> name.endsWith(SUFFIX)).or(() -> outermost(path, "releases"::equals));
    }

    /// Returns the path of the symlink to whose releases a path belongs.
    public static Optional<RelativePath> symlinkOf(RelativePath path) {
        return outermost(path, name -> name.endsWith(SUFFIX)).flatMap(releases -> {
            Bytes name = releases.name().bytes();
            return Optional.of(name.slice(0, name.size() - SUFFIX.length()))
                    .filter(Name::isValid)
                    .map(link -> releases.parent().child(new Name(link)));
        });
    }

    /// Returns the release that is the path or contains it.
    public static Optional<RelativePath> releaseOf(RelativePath path) {
        return directoryOf(path)
                .filter(releases -> !releases.equals(path))
                .map(releases -> releases.child(path.names().get(releases.depth())));
    }

    private static Optional<RelativePath> outermost(RelativePath path, Predicate<String> isName) {
        return Stream.iterate(path, above -> !above.isRoot(), RelativePath::parent)
                .filter(above -> isName.test(above.name().toString()))
                .reduce((_, outer) -> outer);
    }
}

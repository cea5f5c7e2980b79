package dev.lockstep.replication.order;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.ignore.IgnoreRules;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds the ordered directory that contains a path. A directory is ordered if `.lockstepordered` lists it, or if
/// the directory looks like a known kind of repository. If ordered directories are nested, the outermost one
/// applies. The results are cached until [#forget] is called.
///
/// @param <D> the type that identifies a directory in the queried tree
public final class OrderedDirectories<D> {
    /// The name of the file in the root of the folder that lists ordered directories.
    public static final Name FILE = Name.of(".lockstepordered");

    /// The scan and the catalog each have an instance. The third part caches the paths in the catalog.
    private static final int CACHED_BYTES_MAX = HeapBudget.DIRECTORY_CACHES.bytes() / 3;

    private static final int KNOWN_BYTES = 128;
    /// The directories that are ordered by their name: those of git, Mercurial and Subversion, and the logs of
    /// Redis.
    private static final Set<Name> NAMES =
            Set.of(Name.of(".git"), Name.of(".hg"), Name.of(".svn"), Name.of("appendonlydir"));

    private static final List<Name> REGISTRY =
            RelativePath.of("docker/registry/v2").names();

    /// The layouts of known repositories. Each layout starts with its rarest file name, because the first name is
    /// looked up in every directory.
    private static final List<Layout> LAYOUTS = List.of(
            // A bare git repository; see gitrepository-layout(5)
            Layout.of("HEAD", "objects/", "refs/"),
            // A restic repository
            Layout.of("config", "keys/", "data/"),
            // The repositories of borg 1 and borg 2
            Layout.of("config", "README", "data/"),
            Layout.of("config/", "archives/", "data/"),
            // A Subversion repository
            Layout.of("format", "db/", "locks/"),
            // LevelDB and RocksDB
            Layout.of("CURRENT", "LOCK"),
            // Redis and Valkey, with another `appenddirname`
            Layout.of("appendonly.aof.manifest"),
            // The storage of a Docker registry
            Layout.of("repositories/", "blobs/"));

    private static final Set<Name> MARKERS = LAYOUTS.stream()
            .flatMap(layout -> layout.markers().stream())
            .map(Marker::name)
            .collect(Collectors.toUnmodifiableSet());

    private final Names<D> tree;
    private final Supplier<Listed> list;
    private final Map<RelativePath, Known<D>> known = new HashMap<>();
    private @Nullable Listed lastList;
    private int cachedBytes;

    /// The tree of files to query: either the catalog or the observed folder.
    public interface Names<D> {
        D root();

        Optional<Child<D>> child(D directory, Name name);
    }

    /// An entry of a directory.
    public record Child<D>(D id, boolean isDirectory) {}

    /// The parsed content of [#FILE]. The file has the syntax of the ignore rules, and the line `/` stands for
    /// the whole folder.
    public record Listed(IgnoreRules rules, Optional<Boolean> wholeFolder) {
        /// Matches the lines `/` and `!/`. They are handled here, because the ignore rules would reject them.
        private static final Pattern WHOLE_FOLDER = Pattern.compile("(?<![^\\r\\n])[ \\t]*!?/[ \\t]*(?![^\\r\\n])");

        public static Listed parse(Bytes text) {
            Matcher lines = WHOLE_FOLDER.matcher(IgnoreRules.usableLines(text));
            Optional<Boolean> whole = lines.results()
                    .reduce((_, last) -> last)
                    .map(line -> !line.group().contains("!"));
            return new Listed(
                    IgnoreRules.parse(text, all -> WHOLE_FOLDER.matcher(all).replaceAll("")), whole);
        }

        /// Returns true if the directory is listed, false if a line with `!` excludes it, and empty if no line
        /// matches.
        private Optional<Boolean> decide(RelativePath directory) {
            return directory.isRoot()
                    ? wholeFolder
                    : rules.decide(directory, true).map(IgnoreRules.Decision::isIgnored);
        }
    }

    private record Marker(Name name, boolean isDirectory) {}

    private record Layout(List<Marker> markers) {
        /// @param names the names that identify the layout; the name of a directory ends with a slash
        private static Layout of(String... names) {
            return new Layout(Stream.of(names)
                    .map(name -> new Marker(Name.of(name.replace("/", "")), name.endsWith("/")))
                    .toList());
        }
    }

    /// The cached result for one directory.
    ///
    /// @param id empty if the directory does not exist in the tree
    /// @param isOptedOut whether a line with `!` matches the directory or a directory above it
    private record Known<D>(Optional<D> id, Optional<RelativePath> ordered, boolean isOptedOut) {}

    public OrderedDirectories(Names<D> tree, Supplier<Listed> list) {
        this.tree = tree;
        this.list = list;
    }

    /// Returns whether this file name is used to recognize repositories. Creating or deleting such a file can
    /// change whether the parent directory is ordered.
    public static boolean isMarker(Name name) {
        return MARKERS.contains(name) || NAMES.contains(name);
    }

    /// Returns whether a cached result depends on the directory at this path.
    public boolean knows(RelativePath directory) {
        return known.containsKey(directory);
    }

    /// Clears the cache. Call this whenever the tree may have changed.
    public void forget() {
        known.clear();
        cachedBytes = 0;
    }

    /// Returns the outermost ordered directory above the path, or empty if there is none.
    ///
    /// @param path must not be the root
    public Optional<RelativePath> above(RelativePath path) {
        Listed now = list.get();
        if (!now.equals(lastList) || cachedBytes > CACHED_BYTES_MAX) {
            lastList = now;
            forget();
        }
        Known<D> above = known.get(path.parent());
        if (above != null) {
            return above.ordered();
        }
        Deque<RelativePath> unknown = new ArrayDeque<>();
        for (RelativePath at = path; above == null && !at.isRoot(); ) {
            at = at.parent();
            above = known.get(at);
            if (above == null) {
                unknown.push(at);
            }
        }
        for (RelativePath directory : unknown) {
            above = above != null && above.ordered().isPresent() ? above : classify(directory, above, now);
            known.put(directory, above);
            cachedBytes += KNOWN_BYTES + directory.ownHeapBytes();
        }
        return above == null ? Optional.empty() : above.ordered();
    }

    /// Decides whether a directory is ordered. Call this only if none of its ancestors is ordered.
    ///
    /// @param parent the result for the parent directory; null if `directory` is the root
    private Known<D> classify(RelativePath directory, @Nullable Known<D> parent, Listed lines) {
        Optional<D> id = parent == null
                ? Optional.of(tree.root())
                : parent.id()
                        .flatMap(one -> tree.child(one, directory.name()))
                        .filter(Child::isDirectory)
                        .map(Child::id);
        Optional<Boolean> listed = lines.decide(directory);
        boolean isOptedOut = listed.equals(Optional.of(false)) || (parent != null && parent.isOptedOut());
        boolean isOrdered = listed.orElseGet(() -> !isOptedOut && id.isPresent() && isRepository(directory, id.get()));
        return new Known<>(id, isOrdered ? Optional.of(directory) : Optional.empty(), isOptedOut);
    }

    private boolean isRepository(RelativePath directory, D id) {
        List<Name> names = directory.names();
        if ((!names.isEmpty() && NAMES.contains(names.getLast()))
                || names.subList(Math.max(0, names.size() - REGISTRY.size()), names.size())
                        .equals(REGISTRY)) {
            return true;
        }
        Map<Name, Optional<Child<D>>> children = new HashMap<>();
        Function<Name, Optional<Child<D>>> lookUp = name -> tree.child(id, name);
        for (Layout layout : LAYOUTS) {
            if (hasAll(layout, children, lookUp)) {
                return true;
            }
        }
        return false;
    }

    /// @param children the names that were looked up so far
    private boolean hasAll(
            Layout layout, Map<Name, Optional<Child<D>>> children, Function<Name, Optional<Child<D>>> lookUp) {
        for (Marker marker : layout.markers()) {
            Optional<Child<D>> child = children.computeIfAbsent(marker.name(), lookUp);
            if (child.isEmpty() || child.get().isDirectory() != marker.isDirectory()) {
                return false;
            }
        }
        return true;
    }
}

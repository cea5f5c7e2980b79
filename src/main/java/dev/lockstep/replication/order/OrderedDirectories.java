package dev.lockstep.replication.order;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.SavedText;
import dev.lockstep.disk.ignore.IgnoreRules;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Finds the ordered directory above a path: one that `.lockstepordered` lists, or a repository that is recognized by
/// its layout. The outermost one counts. Caches its answers until [#forget].
///
/// @param <D> identifies a directory in the tree that is asked
public final class OrderedDirectories<D> {
    /// In the root of the folder.
    public static final Name FILE = Name.of(".lockstepordered");

    private static final int CACHED_MAX = 8192;
    private static final Name GIT = Name.of(".git");
    private static final List<Name> REGISTRY =
            RelativePath.of("docker/registry/v2").names();

    /// The first name of each is the rarest, because it is looked up in every directory.
    private static final List<Layout> LAYOUTS = List.of(
            // A bare repository of git: gitrepository-layout(5)
            Layout.of("HEAD", "objects/", "refs/"),
            // restic
            Layout.of("config", "keys/", "data/"),
            // borg 1, and borg 2
            Layout.of("config", "README", "data/"),
            Layout.of("config/", "archives/", "data/"),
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

    /// A tree of files: the catalog, or the folder as it is observed.
    public interface Names<D> {
        D root();

        Optional<Child<D>> child(D directory, Name name);
    }

    /// An entry of a directory.
    public record Child<D>(D id, boolean isDirectory) {}

    /// The content of [#FILE]. It has the syntax of the ignore rules, and the line `/` means the whole folder.
    public record Listed(IgnoreRules rules, Optional<Boolean> wholeFolder) {
        /// The ignore rules would report this line as invalid.
        private static final Pattern WHOLE_FOLDER = Pattern.compile("(?<![^\\r\\n])[ \\t]*!?/[ \\t]*(?![^\\r\\n])");

        public static Listed parse(Bytes text) {
            if (text.size() > IgnoreRules.BYTES_MAX) {
                return new Listed(IgnoreRules.tooLarge(), Optional.empty());
            }
            Matcher lines =
                    WHOLE_FOLDER.matcher(new String(SavedText.utf8(text).unsafeArray(), StandardCharsets.ISO_8859_1));
            Optional<Boolean> whole = lines.results()
                    .reduce((_, last) -> last)
                    .map(line -> !line.group().contains("!"));
            Bytes others = Bytes.wrap(lines.replaceAll("").getBytes(StandardCharsets.ISO_8859_1));
            return new Listed(IgnoreRules.parse(others), whole);
        }

        /// @return false for a line with `!`; empty if no line matches
        private Optional<Boolean> decide(RelativePath directory) {
            return directory.isRoot()
                    ? wholeFolder
                    : rules.decide(directory, true).map(IgnoreRules.Decision::isIgnored);
        }
    }

    private record Marker(Name name, boolean isDirectory) {}

    private record Layout(List<Marker> markers) {
        /// @param names those of directories end with a slash
        private static Layout of(String... names) {
            return new Layout(Stream.of(names)
                    .map(name -> new Marker(Name.of(name.replace("/", "")), name.endsWith("/")))
                    .toList());
        }
    }

    /// @param id         empty if the tree lacks the directory
    /// @param isOptedOut whether a line with `!` matches it or a directory above
    private record Known<D>(Optional<D> id, Optional<RelativePath> ordered, boolean isOptedOut) {}

    public OrderedDirectories(Names<D> tree, Supplier<Listed> list) {
        this.tree = tree;
        this.list = list;
    }

    /// Whether a change of an entry with this name can change the layout of its directory.
    public static boolean isMarker(Name name) {
        return MARKERS.contains(name) || name.equals(GIT);
    }

    /// Whether an answer depends on the directory that had this path.
    public boolean knows(RelativePath directory) {
        return known.containsKey(directory);
    }

    /// Call this when the tree may have changed.
    public void forget() {
        known.clear();
    }

    /// @param path not the root
    public Optional<RelativePath> above(RelativePath path) {
        Listed now = list.get();
        if (!now.equals(lastList) || known.size() > CACHED_MAX) {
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
            above = above != null && above.ordered().isPresent() ? above : judge(directory, above, now);
            known.put(directory, above);
        }
        return above == null ? Optional.empty() : above.ordered();
    }

    /// @param parent null for the root
    private Known<D> judge(RelativePath directory, @Nullable Known<D> parent, Listed lines) {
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
        if ((!names.isEmpty() && names.getLast().equals(GIT))
                || names.subList(Math.max(0, names.size() - REGISTRY.size()), names.size())
                        .equals(REGISTRY)) {
            return true;
        }
        Map<Name, Optional<Child<D>>> children = new HashMap<>();
        return LAYOUTS.stream()
                .anyMatch(layout -> layout.markers().stream()
                        .allMatch(marker -> children.computeIfAbsent(marker.name(), name -> tree.child(id, name))
                                .filter(child -> child.isDirectory() == marker.isDirectory())
                                .isPresent()));
    }
}

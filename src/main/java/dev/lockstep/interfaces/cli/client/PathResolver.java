package dev.lockstep.interfaces.cli.client;

import dev.lockstep.cluster.members.FolderMarker;
import dev.lockstep.disk.state.Places;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.node.status.NodeStatus;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Converts a path that the user typed into a path relative to the root of the folder. As with other shell
/// commands, the path may be absolute or relative to the current directory. The path may also be relative to the
/// root of the folder. If a relative path exists in both locations, the root of the folder wins, for backward
/// compatibility.
///
/// Every spelling follows the symlinks in all components except the last.
public final class PathResolver {
    private static final Pattern FROM_HERE = Pattern.compile("\\.{0,2}(/|$)");

    /// The kernel's limit, see path_resolution(7).
    private static final int SYMLINKS_MAX = 40;

    private enum Use {
        ORDINARY,
        UNAMBIGUOUS,
        LOCK
    }

    private PathResolver() {}

    /// Signals that a path is outside the folder.
    static final class Outside extends IOException {
        Outside(String message) {
            super(message);
        }
    }

    /// Converts the path that the user typed into a path within the replicated folder.
    ///
    /// @param current the user's working directory
    /// @return the path relative to the root of the folder, without `.`, `..` or empty components. The result is
    ///     empty for the folder itself.
    /// @throws Outside if the path is not inside the folder
    public static String find(String typed, Path current, ApiClient client) throws IOException {
        return find(typed, current, client, Use.ORDINARY);
    }

    public static String find(String typed, ApiClient client) throws IOException {
        return find(typed, Path.of(""), client);
    }

    /// Like [#find], for commands that cannot be undone or that grant access.
    ///
    /// @throws IllegalArgumentException if the path can have two meanings
    public static String findUnambiguous(String typed, Path current, ApiClient client) throws IOException {
        return find(typed, current, client, Use.UNAMBIGUOUS);
    }

    /// Like [#find], but the result does not depend on the files in the folder. A relative path always starts at a
    /// working directory inside the folder, and no symlink inside the folder is followed.
    public static String findLockName(String typed, Path current, ApiClient client) throws IOException {
        return find(typed, current, client, Use.LOCK);
    }

    public static boolean isReplicated(Path file) {
        try {
            return Files.isRegularFile(file) && marked(Places.ofMachine().inFolder(file.toRealPath())) != null;
        } catch (IOException deleted) {
            return false;
        }
    }

    private static String find(String typed, Path current, ApiClient client, Use use) throws IOException {
        boolean isFromHere = FROM_HERE.matcher(typed).lookingAt();
        String top = typed.startsWith("/") ? null : plain(typed);
        Path start = followParents(current.toAbsolutePath().resolve("."), false);
        Path here =
                Places.ofMachine().inFolder(followParents(start.resolve(typed).normalize(), false));
        Path marked = marked(here);
        boolean isFromTop = top != null
                && (marked == null
                        ? (!isFromHere || top.isEmpty() || !Files.exists(here))
                        : (!isFromHere && marked.relativize(here).toString().equals(top)));
        if (top != null && isFromTop && (use == Use.LOCK || (use == Use.ORDINARY && !top.contains("/")))) {
            return top;
        }
        NodeStatus status = client.status();
        NodeFolder folder = new NodeFolder(Path.of(status.folder()), status.node(), client);
        String inside = inside(here, marked, folder.root);
        if (top == null || (isFromHere && !isFromTop) || (use == Use.LOCK && inside != null)) {
            if (inside == null) {
                throw folder.outside(typed);
            }
            return use == Use.LOCK ? inside : folder.follow(inside);
        }
        if (use == Use.UNAMBIGUOUS && !top.equals(inside)) {
            folder.requireOneMeaning(typed, top, inside, here);
        }
        return use == Use.LOCK ? top : folder.follow(isFromTop || inside == null ? top : folder.preferTop(top, inside));
    }

    /// The folder of the node that receives the command. All paths are relative to its root.
    private static final class NodeFolder {
        private final Path root;
        private final String node;
        private final ApiClient client;

        NodeFolder(Path root, String node, ApiClient client) {
            this.root = root;
            this.node = node;
            this.client = client;
        }

        Outside outside(Object path) {
            return new Outside(path + " is not in the folder of " + node + ", " + root);
        }

        /// @param inside the path that the shell would mean, or null if that path is outside the folder
        void requireOneMeaning(String typed, String top, @Nullable String inside, Path here) throws IOException {
            if (inside == null && top.isEmpty()) {
                throw new Outside("the working directory is not in the folder of " + node
                        + "; to select the whole folder, write " + root);
            }
            boolean isKnownHere = inside == null ? Files.exists(here, LinkOption.NOFOLLOW_LINKS) : wasEverUsed(inside);
            if (isKnownHere && wasEverUsed(top)) {
                throw new IllegalArgumentException(
                        typed + " can mean " + here + " or " + root.resolve(top) + "; write the absolute path");
            }
        }

        String preferTop(String top, String inside) throws IOException {
            if (inside.equals(top) || !isKnown(top)) {
                return inside;
            }
            if (isKnown(inside)) {
                LogFormat.tell(top + " is interpreted relative to " + root
                        + "; for the path in the current directory, write ./" + top);
            }
            return top;
        }

        /// Follows the symlinks in the parents of a path. If they lead to nothing, a file that was at the path before
        /// a symlink replaced its directory keeps that name.
        String follow(String path) throws IOException {
            String target = target(path);
            if (path.equals(target) || ((target == null || !isKnown(target)) && hasHistory(path))) {
                return path;
            }
            if (target == null) {
                throw outside(followParents(root.resolve(path), true));
            }
            return target;
        }

        /// @return null if a symlink leads out of the folder
        private @Nullable String target(String path) throws IOException {
            if (path.isEmpty() || !Files.isDirectory(root)) {
                return path;
            }
            Path real = Places.ofMachine().inFolder(followParents(root.resolve(path), true));
            return inside(real, marked(real), root);
        }

        private boolean isKnown(String path) throws IOException {
            return Files.exists(root.resolve(path), LinkOption.NOFOLLOW_LINKS) || hasHistory(path);
        }

        /// Like [#isKnown], but includes directories that were deleted or renamed.
        private boolean wasEverUsed(String path) throws IOException {
            String target = Objects.requireNonNullElse(target(path), path);
            return isKnown(target)
                    || hasHistory(path)
                    || lists("deleted", target, "deletions")
                    || lists("journal", target, "changes");
        }

        private boolean hasHistory(String path) throws IOException {
            return newest("history", path).statusCode() != HttpURLConnection.HTTP_NOT_FOUND;
        }

        private boolean lists(String route, String path, String field) throws IOException {
            ApiClient.Answer answer = newest(route, path);
            return answer.statusCode() == HttpURLConnection.HTTP_OK
                    && !ApiClient.parse(answer).path(field).isEmpty();
        }

        private ApiClient.Answer newest(String route, String path) throws IOException {
            ApiClient.Answer answer =
                    client.get("/v1/" + route + "/" + PathArgument.encode(path) + "?consistency=local&limit=1");
            if (answer.statusCode() >= HttpURLConnection.HTTP_INTERNAL_ERROR) {
                throw answer.refusal();
            }
            return answer;
        }
    }

    /// Normalizes a relative path. Returns null if `..` climbs above the starting directory.
    private static @Nullable String plain(String typed) {
        List<String> names = new ArrayList<>();
        for (String name : typed.split("/", -1)) {
            if (name.equals("..") && names.isEmpty()) {
                return null;
            } else if (name.equals("..")) {
                names.removeLast();
            } else if (!name.isEmpty() && !name.equals(".")) {
                names.add(name);
            }
        }
        return String.join("/", names);
    }

    /// Resolves the symlinks in all components of an absolute path except the last. The path does not have to exist.
    ///
    /// @param followsInFolder whether symlinks inside a replicated folder are resolved, too
    private static Path followParents(Path path, boolean followsInFolder) throws IOException {
        List<Path> left = new ArrayList<>();
        path.forEach(left::add);
        Path done = Path.of("/");
        for (int followed = 0; !left.isEmpty(); ) {
            Path next = done.resolve(left.removeFirst()).normalize();
            if (left.isEmpty()
                    || !Files.isSymbolicLink(next)
                    || (!followsInFolder && marked(Places.ofMachine().inFolder(done)) != null)) {
                done = next;
            } else if (++followed > SYMLINKS_MAX) {
                throw new IOException(path + " has too many levels of symlinks");
            } else {
                done.resolve(Files.readSymbolicLink(next)).forEach(left.subList(0, 0)::add);
                done = Path.of("/");
            }
        }
        return done;
    }

    /// Returns the root of the replicated folder that contains the path, or null if there is none. The root is
    /// the directory that has a [FolderMarker].
    private static @Nullable Path marked(Path path) {
        for (Path each = path; each != null; each = each.getParent()) {
            if (Files.isDirectory(each) && FolderMarker.isIn(each)) {
                return each;
            }
        }
        return null;
    }

    /// Returns the path relative to the root of the folder, or null if the path is outside the folder.
    ///
    /// @param marked the root of the replicated folder that contains the path. In a demo, this may be the folder
    ///     of another node of the same cluster.
    private static @Nullable String inside(Path path, @Nullable Path marked, Path folder) throws IOException {
        Path top = Files.exists(folder) ? folder.toRealPath() : folder;
        if (path.startsWith(top)) {
            return top.relativize(path).toString();
        }
        return marked != null && Files.isDirectory(folder) && FolderMarker.isSameCluster(marked, folder)
                ? marked.relativize(path).toString()
                : null;
    }
}

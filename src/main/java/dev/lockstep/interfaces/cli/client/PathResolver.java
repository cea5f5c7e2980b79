package dev.lockstep.interfaces.cli.client;

import dev.lockstep.cluster.members.FolderMarker;
import dev.lockstep.disk.state.Places;
import dev.lockstep.interfaces.node.status.NodeStatus;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Converts a path that the user typed into a path relative to the root of the folder. As with other shell
/// commands, the path may be absolute or relative to the current directory. The path may also be relative to the
/// root of the folder. If a relative path exists in both locations, the root of the folder wins, for backward
/// compatibility.
public final class PathResolver {
    private static final Pattern FROM_HERE = Pattern.compile("\\.{0,2}(/|$)");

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
        return find(typed, current, client, true);
    }

    /// Like [#find], but a relative path always starts at a working directory inside the folder. The result
    /// therefore does not depend on which files exist, which matters for the name of a lock.
    public static String findFromHere(String typed, Path current, ApiClient client) throws IOException {
        return find(typed, current, client, false);
    }

    private static String find(String typed, Path current, ApiClient client, boolean prefersTop) throws IOException {
        boolean isFromHere = FROM_HERE.matcher(typed).lookingAt();
        String top = typed.startsWith("/") ? null : plain(typed);
        Path here = Places.ofMachine()
                .inFolder(real(current.toAbsolutePath().resolve(typed).normalize()));
        Path marked = marked(here);
        boolean isElsewhere = marked == null && (!isFromHere || !Files.exists(here));
        boolean isSame = marked != null
                && !isFromHere
                && marked.relativize(here).toString().equals(top);
        if (top != null && (isElsewhere || isSame || (marked == null && top.isEmpty()))) {
            return top;
        }
        NodeStatus status = client.status();
        Path folder = Path.of(status.folder());
        String inside = inside(here, marked, folder);
        if (inside == null) {
            if (top != null && !isFromHere) {
                return top;
            }
            throw new Outside(typed + " is not in the folder of " + status.node() + ", " + folder);
        }
        if (top == null || isFromHere || !prefersTop || inside.equals(top) || !isKnown(top, folder, client)) {
            return inside;
        }
        if (isKnown(inside, folder, client)) {
            System.err.println("lockstep: " + top + " is interpreted relative to " + folder
                    + "; for the path in the current directory, write ./" + typed);
        }
        return top;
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

    /// Resolves the symlinks in all components of the path except the last.
    private static Path real(Path path) throws IOException {
        Path parent = path.getParent();
        Path name = path.getFileName();
        return parent == null || name == null || !Files.exists(parent)
                ? path
                : parent.toRealPath().resolve(name);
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

    /// Returns whether the path exists in the folder, or appears in the folder's history.
    private static boolean isKnown(String path, Path folder, ApiClient client) throws IOException {
        if (Files.exists(folder.resolve(path))) {
            return true;
        }
        ApiClient.Answer history =
                client.get("/v1/history/" + PathArgument.encode(path) + "?consistency=local&limit=1");
        if (history.statusCode() >= HttpURLConnection.HTTP_INTERNAL_ERROR) {
            throw history.refusal();
        }
        return history.statusCode() != HttpURLConnection.HTTP_NOT_FOUND;
    }
}

package dev.lockstep.interfaces.cli.places;

import dev.lockstep.base.model.Revision;
import dev.lockstep.history.query.Listing;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.client.VolumeNode;
import dev.lockstep.interfaces.volumes.NodeApi;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/// Finds the files below a directory that exist in the cluster but not on this server. Such files are at risk
/// when `lockstep place` mounts another directory at that path. The node would treat them as deleted, and would
/// delete them on all servers.
final class MissingEntries {
    private final ApiClient node;
    private final Set<String> waiting;
    private final long placedIndex;

    /// @param waiting the paths that the node has not written to the folder yet. The node will fetch these paths
    ///     rather than delete them. The node reports at most 100 such paths, so any further paths are counted as
    ///     missing.
    /// @param placedIndex the log index up to which every commit has been written to the folder
    MissingEntries(ApiClient node, Set<String> waiting, long placedIndex) {
        this.node = node;
        this.waiting = Set.copyOf(waiting);
        this.placedIndex = placedIndex;
    }

    /// @param directory a path inside the folder, written as in API responses
    /// @param copies the local directories that will be merged into `directory`
    /// @return the paths of the missing files, symlinks and empty directories
    List<String> below(String directory, List<Path> copies) throws IOException {
        List<String> missing = new ArrayList<>();
        List<Listing.ListedEntry> entries = new VolumeNode(() -> node).entries(directory, NodeApi.Reading.LOCAL);
        for (Listing.ListedEntry entry : entries) {
            String name = entry.name();
            String path = directory + "/" + name;
            List<Path> here = copies.stream()
                    .filter(copy -> Files.isDirectory(copy, LinkOption.NOFOLLOW_LINKS))
                    .map(copy -> child(copy, name))
                    .filter(copy -> Files.exists(copy, LinkOption.NOFOLLOW_LINKS))
                    .toList();
            List<String> inside = entry.type().equals("directory") ? below(path, here) : List.of();
            missing.addAll(inside);
            if (here.isEmpty() && inside.isEmpty() && !isWaiting(path, entry)) {
                missing.add(path);
            }
        }
        return missing;
    }

    /// Returns whether the node still has to write the entry to the folder. If a whole directory has not been
    /// written yet, the set `waiting` contains only the directory's path. The method therefore also returns true
    /// for a recently committed entry below such a directory.
    private boolean isWaiting(String path, Listing.ListedEntry entry) {
        return waiting.contains(path)
                || (Revision.parse(entry.revision()).logIndex() > placedIndex
                        && waiting.stream().anyMatch(above -> path.startsWith(above + "/")));
    }

    /// Resolves `name` in `directory`. Uses a URI, because there is no other way to build a `Path` whose name is
    /// not valid UTF-8.
    static Path child(Path directory, String name) {
        String above = directory.toUri().toString();
        return Path.of(URI.create(above + (above.endsWith("/") ? "" : "/") + PathArgument.encode(name)));
    }
}

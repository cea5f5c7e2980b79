package dev.lockstep.interfaces.cli.places;

import dev.lockstep.history.query.Listing;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.client.VolumeNode;
import dev.lockstep.interfaces.node.checks.IgnoreCheck;
import dev.lockstep.interfaces.volumes.NodeApi;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Finds the entries of a local directory that the cluster lacks, and that the node would replicate once the
/// directory is mounted. The comparison uses the catalog, because the folder of this server may be incomplete.
final class LocalEntries {
    private final ApiClient node;
    private final Path top;

    /// @param top the local directory
    LocalEntries(ApiClient node, Path top) {
        this.node = node;
        this.top = top;
    }

    /// @param name the name of the directory in the root of the folder, written as in API responses
    /// @param limit the number of entries at which the search ends
    /// @return paths relative to the local directory. A directory stands for everything in it. The list is empty
    ///     if the cluster has no directory with that name
    List<Path> below(String name, int limit) throws IOException {
        List<Path> found = new ArrayList<>();
        if (isDirectory(top) && ruling(PathArgument.encode(name), true).replicated()) {
            compare(name, Path.of(""), limit, found);
        }
        return found;
    }

    private void compare(String inFolder, Path directory, int limit, List<Path> found) throws IOException {
        Map<Path, Listing.ListedEntry> agreed = new HashMap<>();
        for (Listing.ListedEntry entry : new VolumeNode(() -> node).entries(inFolder, NodeApi.Reading.LOCAL)) {
            agreed.put(MissingEntries.child(top.resolve(directory), entry.name()), entry);
        }
        for (Path name : TreeMerge.list(top, directory)) {
            if (found.size() >= limit) {
                return;
            }
            Path local = top.resolve(name);
            Listing.ListedEntry entry = agreed.get(local);
            if (entry == null) {
                if (!ruling(PathArgument.encode(inFolder) + "/" + encodedName(local), isDirectory(local))
                        .ignored()) {
                    found.add(name);
                }
            } else if (entry.type().equals("directory") && isDirectory(local)) {
                compare(inFolder + "/" + entry.name(), name, limit, found);
            }
        }
    }

    private IgnoreCheck.Ruling ruling(String encodedPath, boolean isDirectory) throws IOException {
        return node.get("/v1/ignored/" + encodedPath + (isDirectory ? "?type=directory" : ""))
                .as(IgnoreCheck.Ruling.class);
    }

    /// Encodes the last name of a path for a request. Only the URI of a `Path` keeps bytes that are not valid
    /// UTF-8. It leaves semicolons as they are, which would begin a path parameter.
    private static String encodedName(Path path) {
        String[] names = path.toUri().getRawPath().split("/", 0);
        return names[names.length - 1].replace(";", "%3B");
    }

    private static boolean isDirectory(Path path) {
        return Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS);
    }
}

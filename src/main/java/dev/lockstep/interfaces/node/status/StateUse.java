package dev.lockstep.interfaces.node.status;

import dev.lockstep.disk.folder.FolderRoot;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;

/// The disk usage of one part of a node's state directory.
///
/// @param bytes the sum of the file sizes, including the holes in sparse files
/// @param bound a text that tells the user what limits the size of this part
public record StateUse(String part, long files, long bytes, String bound) {
    private static final List<Map.Entry<String, String>> PARTS = List.of(
            Map.entry("history", "old versions; limited by history-bytes, history-age and history-count"),
            Map.entry("staged", "files being transferred; unused files are moved to the history within an hour"),
            Map.entry("undone", "copies of reverted changes; kept until you delete them or set undone-age"),
            Map.entry("raft", "the Raft log; truncated at each snapshot"),
            Map.entry("catalog", "grows with the number of entries and versions"),
            Map.entry("index", "grows with the number of entries"));

    /// Measures the disk usage of each part of the state directory, and returns the largest part first. Reads the
    /// size of every file, which may take seconds.
    public static List<StateUse> of(Path state, Path folder) throws IOException {
        List<StateUse> uses = new ArrayList<>();
        for (Map.Entry<String, String> part : PARTS) {
            LongSummaryStatistics sizes = new LongSummaryStatistics();
            add(state.resolve(part.getKey()), sizes);
            add(folder.resolve(FolderRoot.HIDDEN.toString()).resolve(part.getKey()), sizes);
            uses.add(new StateUse(part.getKey(), sizes.getCount(), sizes.getSum(), part.getValue()));
        }
        uses.sort(Comparator.comparingLong(StateUse::bytes).reversed());
        return uses;
    }

    private static void add(Path directory, LongSummaryStatistics sizes) throws IOException {
        Files.walkFileTree(directory, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                sizes.accept(attributes.size());
                return FileVisitResult.CONTINUE;
            }

            // The node may remove files during the walk, and some parts may not exist, so failures are ignored.
            @Override
            public FileVisitResult visitFileFailed(Path file, IOException gone) {
                return FileVisitResult.CONTINUE;
            }
        });
    }
}

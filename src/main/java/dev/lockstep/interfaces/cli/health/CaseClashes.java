package dev.lockstep.interfaces.cli.health;

import dev.lockstep.base.model.Name;
import dev.lockstep.interfaces.node.status.FindingCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Finds names in one directory that differ only in case or in Unicode normalization (NFC and NFD). Linux treats
/// them as different files, but they look the same, and a Windows or macOS client may open only one of them.
final class CaseClashes {
    private static final int SHOWN_MAX = 20;
    private static final int VISITED_MAX = 1_000_000;

    private CaseClashes() {}

    static void run(Path folder, Findings findings) {
        List<String> clashes = new ArrayList<>();
        Deque<Path> directories = new ArrayDeque<>(List.of(folder));
        int visited = 0;
        while (!directories.isEmpty() && visited < VISITED_MAX) {
            Map<String, Path> byName = new HashMap<>();
            for (Path entry : entries(directories.pop())) {
                visited++;
                String name = String.valueOf(entry.getFileName());
                Path other = byName.putIfAbsent(Name.folded(name), entry);
                // Two names that are not valid text may be decoded to the same string.
                if (other != null && !name.equals(String.valueOf(other.getFileName()))) {
                    clashes.add(folder.relativize(other) + " and " + folder.relativize(entry));
                }
                if (!name.equals(".lockstep") && Files.isDirectory(entry, LinkOption.NOFOLLOW_LINKS)) {
                    directories.push(entry);
                }
            }
        }
        if (!clashes.isEmpty()) {
            String shown = clashes.stream().sorted().limit(SHOWN_MAX).collect(Collectors.joining("; "));
            findings.add(
                    FindingCode.SIMILAR_NAMES,
                    "these names differ only in case or Unicode normalization: " + shown
                            + (clashes.size() > SHOWN_MAX
                                    ? "; and " + (clashes.size() - SHOWN_MAX) + " more pairs"
                                    : ""),
                    "if Windows or macOS clients use the folder, rename one of each pair on a server (docs/samba.md)");
        }
    }

    private static List<Path> entries(Path directory) {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.sorted().toList();
        } catch (IOException | UncheckedIOException unreadable) {
            // FolderCheck reports unreadable directories.
            return List.of();
        }
    }
}

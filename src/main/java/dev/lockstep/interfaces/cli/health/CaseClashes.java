package dev.lockstep.interfaces.cli.health;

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

/// Finds names in one directory that differ only in upper and lower case. Linux treats them as different files, but
/// a Windows or macOS client can open only one of them.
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
                Path other = byName.putIfAbsent(folded(name), entry);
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
            findings.warning(
                    "these names differ only in case: " + shown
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

    /// Converts each character separately, as Windows does. `String.toUpperCase` would equate `ß` with `SS`.
    private static String folded(String name) {
        StringBuilder folded = new StringBuilder();
        name.codePoints().map(Character::toUpperCase).forEach(folded::appendCodePoint);
        return folded.toString();
    }
}

package dev.lockstep.it;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Inspects the files of the Raft log and of the snapshots in one node's state directory.
record RaftDirectory(Path root) {
    private static final Pattern SEGMENT = Pattern.compile("log_(?:inprogress_)?(\\d+)(?:-\\d+)?");
    private static final Pattern SNAPSHOT = Pattern.compile("snapshot\\.\\d+_(\\d+)");

    static RaftDirectory of(Node node) {
        return new RaftDirectory(node.state().resolve("raft"));
    }

    /// Returns the first log index that compaction has not removed.
    long firstKeptIndex() throws IOException {
        return numbers(SEGMENT).stream().mapToLong(Long::longValue).min().orElse(0);
    }

    int segments() throws IOException {
        return numbers(SEGMENT).size();
    }

    /// Returns the log index of the newest snapshot, or -1 if there is no snapshot.
    long snapshotIndex() throws IOException {
        return numbers(SNAPSHOT).stream().mapToLong(Long::longValue).max().orElse(-1);
    }

    /// Returns whether the node is receiving a snapshot from a peer.
    boolean isReceiving() throws IOException {
        return files().stream()
                .anyMatch(file ->
                        file.getParent() != null && file.getParent().toString().contains("/tmp"));
    }

    private List<Long> numbers(Pattern pattern) throws IOException {
        return files().stream()
                .map(file -> pattern.matcher(file.getFileName().toString()))
                .filter(Matcher::matches)
                .map(matcher -> Long.parseLong(matcher.group(1)))
                .toList();
    }

    /// Returns the total size of all files in the directory.
    long sizeBytes() throws IOException {
        long sum = 0;
        for (Path file : files()) {
            sum += sizeBytes(file);
        }
        return sum;
    }

    private static long sizeBytes(Path file) throws IOException {
        try {
            return Files.size(file);
        } catch (NoSuchFileException gone) {
            return 0;
        }
    }

    /// Lists the files while the node may be renaming and deleting them. A file that has disappeared is left out.
    private List<Path> files() throws IOException {
        List<Path> files = new ArrayList<>();
        Files.walkFileTree(root, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                files.add(file);
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException failure) throws IOException {
                if (failure instanceof NoSuchFileException && !file.equals(root)) {
                    return FileVisitResult.CONTINUE;
                }
                throw failure;
            }
        });
        return files;
    }
}

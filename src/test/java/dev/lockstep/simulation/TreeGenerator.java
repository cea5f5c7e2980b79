package dev.lockstep.simulation;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/// Builds a random [FolderTree], until the tree has enough files or bytes.
///
/// File sizes have a lognormal distribution, as Allen Downey found for the files of 562 file systems ("The
/// structural cause of file size distributions", 2001, abstract). Some sizes are rounded up to a power of two,
/// because John Douceur and William Bolosky found such sizes to be frequent ("A large-scale study of file-system
/// contents", 1999, abstract).
final class TreeGenerator {
    private static final int NAME_BYTES_MAX = 255;
    private static final int ENTRIES_MAX = 5_000;
    private static final String[] WORDS = {
        "a",
        "index",
        "report",
        "Angebot",
        "Müller & Söhne",
        "2024-06",
        "final (2)",
        "東京",
        "отчёт",
        "cafe\u0301",
        "x",
        "lib",
        "Übersicht",
        "notes",
        "v1.2",
        "😀",
        "New Folder",
        "test",
        "main",
        "common",
        "#draft#",
        "it's"
    };

    private final Random random;
    private final Set<String> directories = new LinkedHashSet<>();
    private final Set<String> taken = new LinkedHashSet<>();
    private final List<FolderTree.File> files = new ArrayList<>();
    private final int filesMax;
    private long bytesLeft;
    private int attemptsLeft;

    TreeGenerator(Random random, int filesMax, long bytesMax) {
        this.random = random;
        this.filesMax = filesMax;
        this.bytesLeft = bytesMax;
        this.attemptsLeft = 4 * filesMax;
    }

    FolderTree tree() {
        return new FolderTree(List.copyOf(directories), files);
    }

    boolean isFull() {
        return files.size() >= filesMax || attemptsLeft <= 0;
    }

    // --- entries ---

    void directory(String path) {
        int slash = path.lastIndexOf('/');
        if (slash > 0) {
            directory(path.substring(0, slash));
        }
        if (taken.add(path)) {
            directories.add(path);
        }
    }

    /// Adds a file, unless its path is already used or the file would take a large share of the remaining bytes.
    /// Without that limit, a few large files would use up all bytes of the tree.
    ///
    /// @param earlier the temporary paths of the file, as described in [FolderTree.File]
    void file(String path, long sizeBytes, String... earlier) {
        attemptsLeft--;
        boolean isTooLarge = sizeBytes > bytesLeft / (chance(6) ? 2 : 32);
        if (isFull() || isTooLarge || taken.contains(path)) {
            return;
        }
        parent(path);
        for (String one : earlier) {
            parent(one);
        }
        taken.add(path);
        FolderTree.File file = new FolderTree.File(path, List.of(earlier), sizeBytes, files.size());
        FolderTree.File last = files.isEmpty() ? file : files.getLast();
        if (chance(20) && last.sizeBytes() <= bytesLeft) {
            file = new FolderTree.File(path, List.of(earlier), last.sizeBytes(), last.content());
        }
        bytesLeft -= file.sizeBytes();
        files.add(file);
    }

    private void parent(String path) {
        int slash = path.lastIndexOf('/');
        if (slash > 0) {
            directory(path.substring(0, slash));
        }
    }

    // --- numbers ---

    boolean chance(int oneOf) {
        return random.nextInt(oneOf) == 0;
    }

    int number(int below) {
        return random.nextInt(below);
    }

    /// Returns a random file size.
    ///
    /// @param sigma the standard deviation of the logarithm of the size. A value of 1 corresponds to a factor of
    ///     2.7
    long size(long medianBytes, double sigma) {
        if (chance(60)) {
            return 0;
        }
        long size = Math.min(FolderTree.FILE_BYTES_MAX, lognormal(medianBytes, sigma));
        return chance(8) ? Math.min(FolderTree.FILE_BYTES_MAX, Long.highestOneBit(Math.max(1, size)) * 2) : size;
    }

    /// Returns a random number of entries for a directory. Most directories get only a few entries.
    int entries(int median) {
        return Math.clamp(lognormal(median, 1.3), 1, ENTRIES_MAX);
    }

    private long lognormal(long median, double sigma) {
        return Math.round(median * Math.exp(sigma * random.nextGaussian()));
    }

    // --- names ---

    String hex(int digits) {
        StringBuilder hex = new StringBuilder();
        while (hex.length() < digits) {
            hex.append(Character.forDigit(random.nextInt(16), 16));
        }
        return hex.toString();
    }

    /// Returns a random word of lower-case letters, such as a package name.
    String word() {
        StringBuilder word = new StringBuilder();
        for (int length = 2 + random.nextInt(9); length > 0; length--) {
            word.append((char) ('a' + random.nextInt(26)));
        }
        return word.toString();
    }

    /// Returns a file name of the kind that people type. Some names have the maximum length of 255 bytes.
    String title(String extension) {
        StringBuilder title = new StringBuilder(WORDS[random.nextInt(WORDS.length)]);
        int words = chance(40) ? NAME_BYTES_MAX : random.nextInt(4);
        for (int i = 0; i < words; i++) {
            String longer = title + " " + WORDS[random.nextInt(WORDS.length)];
            if (bytes(longer + extension) > NAME_BYTES_MAX) {
                break;
            }
            title.replace(0, title.length(), longer);
        }
        while (words == NAME_BYTES_MAX && bytes(title + extension) < NAME_BYTES_MAX) {
            title.append('_');
        }
        return title + extension;
    }

    private static int bytes(String name) {
        return name.getBytes(StandardCharsets.UTF_8).length;
    }
}

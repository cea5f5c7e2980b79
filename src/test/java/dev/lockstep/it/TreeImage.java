package dev.lockstep.it;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/// A snapshot of all entries below a directory.
///
/// @param items  the entries by path, percent-encoded as by [RawName]
/// @param stamps the stat data (inode, size, mtime and ctime) of each entry, which shows whether the entry was
///               modified between two snapshots
record TreeImage(SortedMap<String, Item> items, SortedMap<String, String> stamps) {
    private static final String MARKER = ".lockstep";
    private static final int DIFFERENCES_SHOWN = 25;
    private static final long LARGE_BYTES = 1 << 20;
    /// The minimum age of a file's ctime before the file's digest may be cached. After this time, any change to
    /// the file produces a different ctime, even on a file system with coarse timestamps.
    private static final long OLD_MILLIS = 1_000;
    /// A cache of the digests of large files, keyed by path and stat data.
    private static final Map<String, String> LARGE = new ConcurrentHashMap<>();

    /// @param mode    the permissions of a file, as `ls` shows them; empty for other types
    /// @param content the digest of a file or the target of a symlink; empty for other types
    record Item(String type, long sizeBytes, String mode, String content) {
        @Override
        public String toString() {
            String start = content.length() > 12 && "file".equals(type) ? content.substring(0, 12) : content;
            return String.join(" ", type, Long.toString(sizeBytes), mode, start).strip();
        }
    }

    TreeImage {
        items = Collections.unmodifiableSortedMap(new TreeMap<>(items));
        stamps = Collections.unmodifiableSortedMap(new TreeMap<>(stamps));
    }

    /// Reads a node's whole folder, except for `.lockstep` and ext4's `lost+found` at its root.
    static TreeImage ofFolder(Path folder) throws IOException {
        TreeImage all = of(folder);
        SortedMap<String, Item> items = new TreeMap<>(all.items);
        SortedMap<String, String> stamps = new TreeMap<>(all.stamps);
        items.keySet().removeIf(TreeImage::isMarker);
        stamps.keySet().removeIf(TreeImage::isMarker);
        return new TreeImage(items, stamps);
    }

    /// Returns the stat data of all entries in a node's folder, without reading any file.
    static SortedMap<String, String> stampsOf(Path folder) throws IOException {
        SortedMap<String, String> stamps = new TreeMap<>();
        try (Stream<Path> entries = Files.walk(folder)) {
            for (Path entry : entries.skip(1).toList()) {
                stamps.put(RawName.of(folder, entry), stamp(entry));
            }
        }
        stamps.keySet().removeIf(TreeImage::isMarker);
        return stamps;
    }

    /// Returns whether the path belongs to `.lockstep` or is `lost+found`. These names also occur below `disk`
    /// and `part`, where some tests mount other file systems.
    private static boolean isMarker(String inFolder) {
        String path = inFolder.startsWith("disk/") || inFolder.startsWith("part/") ? inFolder.substring(5) : inFolder;
        return path.equals(MARKER) || path.startsWith(MARKER + "/") || path.equals("lost+found");
    }

    /// Reads the tree below a directory. Entries that are deleted during the walk are skipped.
    static TreeImage of(Path root) throws IOException {
        SortedMap<String, Item> items = new TreeMap<>();
        SortedMap<String, String> stamps = new TreeMap<>();
        walk(root, root, items, stamps);
        return new TreeImage(items, stamps);
    }

    private static void walk(Path root, Path directory, Map<String, Item> items, Map<String, String> stamps)
            throws IOException {
        List<Path> children = new ArrayList<>();
        try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory)) {
            stream.forEach(children::add);
        } catch (NoSuchFileException gone) {
            return;
        }
        for (Path child : children) {
            try {
                String name = RawName.of(root, child);
                Item item = look(child);
                stamps.put(name, stamp(child));
                items.put(name, item);
                if ("directory".equals(item.type)) {
                    walk(root, child, items, stamps);
                }
            } catch (NoSuchFileException gone) {
                // The entry was deleted during the walk. The next snapshot will show the new state.
            }
        }
    }

    private static Item look(Path path) throws IOException {
        var seen = Files.readAttributes(path, PosixFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
        if (seen.isSymbolicLink()) {
            return new Item("link", 0, "", Files.readSymbolicLink(path).toString());
        }
        if (seen.isDirectory()) {
            return new Item("directory", 0, "", "");
        }
        if (!seen.isRegularFile()) {
            return new Item("special", 0, "", "");
        }
        return new Item("file", seen.size(), PosixFilePermissions.toString(seen.permissions()), content(path));
    }

    private static String content(Path path) throws IOException {
        try {
            // A large file is hashed again only if its stat data has changed. This saves time, because a shared
            // cluster still has the large files of earlier tests.
            long changedMillis = ((FileTime) Files.getAttribute(path, "unix:ctime")).toMillis();
            boolean isOld = System.currentTimeMillis() - changedMillis > OLD_MILLIS;
            if (Files.size(path) < LARGE_BYTES || !isOld) {
                return Sha256.of(path);
            }
            String version = path + " " + stamp(path);
            String known = LARGE.get(version);
            if (known == null) {
                known = Sha256.of(path);
                LARGE.put(version, known);
            }
            return known;
        } catch (AccessDeniedException e) {
            return "unreadable";
        }
    }

    private static String stamp(Path path) throws IOException {
        var seen = Files.readAttributes(path, "unix:ino,mode,size,lastModifiedTime,ctime", LinkOption.NOFOLLOW_LINKS);
        if (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
            return "inode " + seen.get("ino");
        }
        return new TreeMap<>(seen).toString();
    }

    /// Returns a copy without FIFOs, sockets and devices, which are never replicated.
    TreeImage replicated() {
        SortedMap<String, Item> kept = new TreeMap<>(items);
        kept.values().removeIf(item -> "special".equals(item.type));
        return new TreeImage(kept, stamps);
    }

    /// Returns one line for each difference, or an empty list if the trees are equal. Stat data is not compared.
    List<String> differences(String here, TreeImage other, String there) {
        List<String> lines = new ArrayList<>();
        SortedMap<String, Item> both = new TreeMap<>(items);
        both.putAll(other.items);
        for (String path : both.keySet()) {
            Item mine = items.get(path);
            Item theirs = other.items.get(path);
            if (mine == null) {
                lines.add("only on " + there + ": " + path + " (" + theirs + ")");
            } else if (theirs == null) {
                lines.add("only on " + here + ": " + path + " (" + mine + ")");
            } else if (!mine.equals(theirs)) {
                lines.add(path + ": " + here + " has " + mine + ", " + there + " has " + theirs);
            }
        }
        return lines.size() <= DIFFERENCES_SHOWN ? lines : shortened(lines);
    }

    private static List<String> shortened(List<String> lines) {
        List<String> start = new ArrayList<>(lines.subList(0, DIFFERENCES_SHOWN));
        start.add("and " + (lines.size() - DIFFERENCES_SHOWN) + " more");
        return start;
    }
}

package dev.lockstep.it;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Records the file contents that a test has written, to check later that none was lost. Content counts as kept
/// if it is in the file itself or in a conflict copy next to the file. Thread-safe.
final class Ledger {
    private static final String COPY_MARK = "%20(conflict%20";

    private final Map<String, Set<String>> owed = new HashMap<>();
    private final Map<String, Set<String>> known = new HashMap<>();

    /// Records a write on a node that had already received all earlier versions of the file. The write replaces
    /// those versions, so only the new content has to be kept.
    synchronized void written(String path, byte[] content) {
        owed.put(path, new HashSet<>(Set.of(Sha256.of(content))));
        known.computeIfAbsent(path, _ -> new HashSet<>()).add(Sha256.of(content));
    }

    /// Records a write that is concurrent with writes on other nodes. The contents of those writes have to be
    /// kept, too.
    synchronized void writtenUnseen(String path, byte[] content) {
        owed.computeIfAbsent(path, _ -> new HashSet<>()).add(Sha256.of(content));
        known.computeIfAbsent(path, _ -> new HashSet<>()).add(Sha256.of(content));
    }

    synchronized void moved(String from, String to) {
        owed.put(to, owed.getOrDefault(from, Set.of()));
        owed.remove(from);
        known.put(to, new HashSet<>(known.getOrDefault(from, Set.of())));
    }

    synchronized void deleted(String path) {
        owed.remove(path);
    }

    /// Asserts that all expected contents exist, and that each recorded file contains something that the test
    /// wrote.
    ///
    /// @param area the tree that the recorded paths are relative to; names must not need percent-encoding
    synchronized void assertKept(TreeImage area, String node) {
        List<String> wrong = new ArrayList<>();
        owed.forEach((path, contents) -> {
            Set<String> standing = standing(area, path);
            for (String content : contents) {
                if (!standing.contains(content)) {
                    wrong.add("lost: " + path + " with digest " + content + ", there are " + standing);
                }
            }
            standing.removeAll(known.getOrDefault(path, Set.of()));
            standing.forEach(content -> wrong.add("nobody wrote: " + path + " with digest " + content));
        });
        if (!wrong.isEmpty()) {
            throw new AssertionError("on " + node + ":\n  " + String.join("\n  ", wrong) + "\n  of "
                    + area.items().keySet());
        }
    }

    /// Returns the digests of the file and of its conflict copies.
    private static Set<String> standing(TreeImage area, String path) {
        int dot = path.lastIndexOf('.');
        String stem = (dot > path.lastIndexOf('/') + 1 ? path.substring(0, dot) : path) + COPY_MARK;
        Set<String> digests = new HashSet<>();
        area.items().forEach((name, item) -> {
            if (name.equals(path) || name.startsWith(stem)) {
                digests.add(item.content());
            }
        });
        return digests;
    }
}

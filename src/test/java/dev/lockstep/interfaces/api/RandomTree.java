package dev.lockstep.interfaces.api;

import dev.lockstep.disk.folder.metadata.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;

/// Generates shell scripts that build a random tree from a seed. The tree has all kinds of entries, owners, modes
/// and access control lists. Every name matches [#NAME] and is unique across all trees.
final class RandomTree {
    static final Pattern NAME = Pattern.compile("s\\d+n\\d+x");

    private static final int DEPTH_MAX = 3;
    private static final List<String> USERS = List.of("root", "root", "daemon", "games", "nobody");
    private static final List<String> GROUPS = List.of("root", "daemon", "games", "nogroup");
    private static final List<Integer> DIRECTORY_MODES =
            List.of(0755, 0755, 0755, 0777, 01777, 01777, 02777, 02775, 03777, 0770, 0750, 0700, 0711, 0733, 0744);
    private static final List<Integer> FILE_MODES = List.of(0644, 0666, 0664, 0660, 0640, 0600, 0622, 0444, 0606);

    private final long seed;
    private final Random random;
    private final List<Item> items = new ArrayList<>();
    private final StringBuilder first = new StringBuilder();
    private final StringBuilder second = new StringBuilder();
    private final StringBuilder permissions = new StringBuilder();
    private final StringBuilder deletions = new StringBuilder();
    private int names;

    /// One entry of the tree. A file is created with the content `old`, which is later replaced with `new`. A
    /// symlink likewise points first to `old` and then to `new`.
    record Item(String path, Kind kind) {}

    RandomTree(long seed) {
        this.seed = seed;
        this.random = new Random(seed);
        first.append("mkdir " + top() + "\n");
        items.add(new Item(top(), Kind.DIRECTORY));
        fill(top(), 1);
    }

    String top() {
        return "tree" + seed;
    }

    List<Item> items() {
        return items;
    }

    /// Returns the scripts that build the tree. The changes of each script must be committed before the next
    /// script runs. The first revision of each file belongs to the user `bin` and is accessible to all users.
    List<String> steps() {
        return List.of(first.toString(), second.toString(), permissions.toString());
    }

    /// Returns a script that deletes some files that belong to the user `bin`, and the directories of these
    /// files. [#items] does not include the deleted entries.
    String deletions() {
        return deletions.toString();
    }

    private void fill(String directory, int depth) {
        for (int count = depth == 1 ? 5 : 1 + random.nextInt(4); count > 0; count--) {
            String path = newName(directory);
            int kind = depth == 1 ? 0 : random.nextInt(depth < DEPTH_MAX ? 0 : 3, 10);
            if (kind < 3) {
                first.append("mkdir " + path + "\n");
                add(path, Kind.DIRECTORY, DIRECTORY_MODES);
                fill(path, depth + 1);
            } else if (kind < 7) {
                first.append("printf old > %1$s; chown bin %1$s; chmod 666 %1$s\n".formatted(path));
                second.append("printf new > " + path + "\n");
                add(path, Kind.FILE, FILE_MODES);
            } else if (kind < 9) {
                first.append("ln -s old %1$s; chown -h bin %1$s\n".formatted(path));
                second.append("ln -sfn new " + path + "\n");
                add(path, Kind.SYMLINK, List.of());
            } else {
                first.append("mkfifo " + path + "\n");
                add(path, Kind.SPECIAL, FILE_MODES);
            }
        }
        String gone = newName(directory);
        first.append("mkdir %s; printf gone > %s; chown -R bin %1$s\n".formatted(gone, newName(gone)));
        deletions.append("rm -r " + gone + "\n");
    }

    private String newName(String directory) {
        return directory + "/s" + seed + "n" + ++names + "x";
    }

    private void add(String path, Kind kind, List<Integer> modes) {
        items.add(new Item(path, kind));
        permissions.append("chown -h %s:%s %s\n".formatted(any(USERS), any(GROUPS), path));
        if (kind == Kind.SYMLINK) {
            return;
        }
        int mode = random.nextInt(6) == 0 ? random.nextInt(01000) : any(modes);
        permissions.append("chmod %o %s\n".formatted(mode, path));
        if (random.nextInt(3) == 0) {
            permissions.append("setfacl -m %s %s\n".formatted(list(), path));
        }
        if (kind == Kind.DIRECTORY && random.nextInt(3) == 0) {
            permissions.append("setfacl -d -m %s,o::%d %s\n".formatted(list(), any(List.of(0, 5, 7)), path));
        }
    }

    private String list() {
        String mask = random.nextInt(3) == 0 ? ",m::" + random.nextInt(8) : "";
        return "u:%s:%d,g:%s:%d%s"
                .formatted(
                        any(USERS.subList(2, 5)),
                        any(List.of(0, 5, 7, 7)),
                        any(GROUPS.subList(1, 4)),
                        random.nextInt(8),
                        mask);
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}

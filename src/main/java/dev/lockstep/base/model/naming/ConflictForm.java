package dev.lockstep.base.model.naming;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import java.util.HashSet;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The forms that the name of a conflict copy can have. The form is chosen so that the copy does not break the
/// program that reads its directory. [ConflictName] builds and parses the names.
///
/// The catalog's rules depend on this choice, so changing it requires a new log format.
public enum ConflictForm {
    /// `plan (conflict node2 1a2b3c4d).txt`
    ORDINARY,

    /// `.shop (conflict node2 1a2b3c4d hidden).conf`, for directories such as `conf.d` and `sites-enabled`.
    /// Programs read these with a pattern such as `*.conf` or `*`, which does not match a leading dot.
    HIDDEN,

    /// `main.conflict-node2-1a2b3c4d`, for the refs of a git repository and their reflogs. Any file there must
    /// have a name that git-check-ref-format(1) accepts, and a valid ref protects its commits from `git gc`.
    REF,

    /// `nginx.conflict-node2-1a2b3c4d~`, for `logrotate.d`. logrotate reads hidden files, and skips names that end
    /// in a tilde only if they do not begin with a dot; see `tabooext` in logrotate(8).
    BACKUP;

    private static final Set<Name> REF_DIRECTORIES = Set.of(Name.of("refs"), Name.of("logs"));
    private static final Name LOGROTATE = Name.of("logrotate.d");
    private static final Name HEAD = Name.of("HEAD");
    private static final Name OBJECTS = Name.of("objects");
    private static final Name COMMON_DIRECTORY = Name.of("commondir");

    /// The tree that contains the conflict. Both functions return null if there is no such entry.
    public record Tree(
            Function<EntryId, @Nullable Entry> entries, BiFunction<EntryId, Name, @Nullable Entry> children) {}

    /// Chooses the form for a copy of the entry `name` in a directory.
    public static ConflictForm of(Tree tree, EntryId directory, Name name) {
        String original = ConflictName.wanted(name);
        if (original.startsWith(".")) {
            return ORDINARY;
        }
        if (isBelowRefs(tree, directory)) {
            // Git skips its lock files, which may be empty. Their copies must not become refs.
            return original.endsWith(".lock") ? ORDINARY : REF;
        }
        Entry parent = tree.entries().apply(directory);
        if (parent != null && parent.name().equals(LOGROTATE)) {
            return BACKUP;
        }
        return parent != null && (endsWith(parent, ".d") || endsWith(parent, "-enabled")) ? HIDDEN : ORDINARY;
    }

    private static boolean isBelowRefs(Tree tree, EntryId directory) {
        // A move of several entries can form a cycle before it is rolled back.
        Set<EntryId> seen = new HashSet<>();
        for (Entry above = tree.entries().apply(directory);
                above != null && seen.add(above.id());
                above = tree.entries().apply(above.parent())) {
            if (REF_DIRECTORIES.contains(above.name()) && isRepository(tree, above.parent())) {
                return true;
            }
        }
        return false;
    }

    /// Recognizes a git directory by its name, or by the layout in gitrepository-layout(5). The directory of a
    /// linked worktree has `commondir` instead of `objects`.
    private static boolean isRepository(Tree tree, EntryId directory) {
        Entry entry = tree.entries().apply(directory);
        return (entry != null && endsWith(entry, ".git"))
                || (has(tree, directory, HEAD)
                        && (has(tree, directory, OBJECTS) || has(tree, directory, COMMON_DIRECTORY)));
    }

    private static boolean has(Tree tree, EntryId directory, Name name) {
        return tree.children().apply(directory, name) != null;
    }

    private static boolean endsWith(Entry entry, String suffix) {
        return entry.name().toString().endsWith(suffix);
    }
}

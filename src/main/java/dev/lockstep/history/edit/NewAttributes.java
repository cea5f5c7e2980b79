package dev.lockstep.history.edit;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;

/// The mode, owner and group of the files and directories that a request creates.
public record NewAttributes(Attributes file, Attributes directory) {
    /// The default attributes. The catalog creates missing directories with these attributes automatically.
    public static final NewAttributes USUAL = new NewAttributes(new Attributes(0644, 0), new Attributes(0755, 0));

    /// The maximum number of directories with non-default attributes that one request may create. The limit is
    /// low because each commit can create only a few such directories.
    private static final int DIRECTORIES_MAX = 64;

    /// Returns a change that creates the topmost missing parent directories of a path, or empty if no separate
    /// change is needed.
    Optional<Edits.Intent> missingAbove(EntryPath entryPath) {
        long missing =
                entryPath.ancestors().stream().filter(step -> !step.isKnown()).count();
        if (directory.equals(USUAL.directory)) {
            return Optional.empty();
        }
        if (missing > DIRECTORIES_MAX) {
            return Optional.of(Edits.refused("one request can create at most " + DIRECTORIES_MAX + " directories, but "
                    + missing + " are missing: create some of the parent directories first"));
        }
        return missingAbove(entryPath, _ -> directory);
    }

    /// @param attributes returns the attributes for the directory at a path
    static Optional<Edits.Intent> missingAbove(EntryPath entryPath, Function<RelativePath, Attributes> attributes) {
        List<EntryPath.Ancestor> all = entryPath.ancestors();
        int known = (int) all.stream().filter(EntryPath.Ancestor::isKnown).count();
        if (known == all.size()) {
            return Optional.empty();
        }

        List<EntryPath> missing = IntStream.range(known, all.size())
                .limit(Change.Conditional.CHANGES_MAX)
                .mapToObj(depth ->
                        new EntryPath(all.subList(0, depth), all.get(depth).name()))
                .toList();
        List<Change> changes = missing.stream()
                .<Change>map(one -> new Change.Put(
                        one, Optional.empty(), Revision.NONE, new Content.Directory(), attributes.apply(one.path())))
                .toList();
        Change.Expected free = new Change.Expected(missing.getFirst(), Optional.empty(), Revision.NONE);
        return Optional.of(
                new Edits.Intent.First(missing.getFirst().path(), new Change.Conditional(List.of(free), changes)));
    }
}

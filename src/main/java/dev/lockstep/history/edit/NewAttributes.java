package dev.lockstep.history.edit;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.Revision;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/// The attributes of the entries that a request creates, except their times.
public record NewAttributes(Attributes file, Attributes directory) {
    /// The catalog gives missing directories these attributes by itself.
    public static final NewAttributes USUAL = new NewAttributes(new Attributes(0644, 0), new Attributes(0755, 0));

    /// Of the directories that one request creates with other attributes: each few of them are a commit.
    private static final int DIRECTORIES_MAX = 64;

    /// The step that creates the highest missing directories above a path; empty if none is needed.
    Optional<Edits.Intent> missingAbove(EntryPath entryPath) {
        List<EntryPath.Ancestor> all = entryPath.ancestors();
        int known = (int) all.stream().filter(EntryPath.Ancestor::isKnown).count();
        if (known == all.size() || directory.equals(USUAL.directory)) {
            return Optional.empty();
        }
        if (all.size() - known > DIRECTORIES_MAX) {
            return Optional.of(Edits.refused("one request makes at most " + DIRECTORIES_MAX + " directories, not "
                    + (all.size() - known) + ": upload a file higher up first"));
        }
        List<EntryPath> missing = IntStream.range(known, all.size())
                .limit(Change.Conditional.CHANGES_MAX)
                .mapToObj(depth ->
                        new EntryPath(all.subList(0, depth), all.get(depth).name()))
                .toList();
        List<Change> changes = missing.stream()
                .<Change>map(
                        one -> new Change.Put(one, Optional.empty(), Revision.NONE, new Content.Directory(), directory))
                .toList();
        Change.Expected free = new Change.Expected(missing.getFirst(), Optional.empty(), Revision.NONE);
        return Optional.of(
                new Edits.Intent.First(missing.getFirst().path(), new Change.Conditional(List.of(free), changes)));
    }
}

package dev.lockstep.interfaces.cli.files;

import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.Moment;
import dev.lockstep.interfaces.cli.client.OlderImageText;
import java.util.List;
import java.util.Locale;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/// Formats the preview of a rewind: the files that would be restored, reverted, moved or deleted.
///
/// @param path the path as the user typed it, or an empty string for the whole folder
/// @param node the node whose changes are reverted, or null for all nodes
record RewindText(String path, @Nullable String node) {
    @SuppressWarnings("ImmutableEnumChecker") // The functions are stateless record accessors.
    private enum Section {
        BACK(Responses.Preview::back, "comes back", "come back", ""),
        OLDER(Responses.Preview::older, "is reverted", "are reverted", ""),
        MOVED(Responses.Preview::moved, "moves back", "move back", ""),
        GONE(
                Responses.Preview::gone,
                "is deleted",
                "are deleted",
                "created after that time; add --keep-new to keep them"),
        LOST(
                Responses.Preview::lost,
                "cannot be restored",
                "cannot be restored",
                "no reachable server has the old content"),
        DISPUTED(Responses.Preview::disputed, "is kept", "are kept", "changed later by another node");

        private final ToIntFunction<Responses.Preview> files;
        private final String one;
        private final String many;
        private final String note;

        Section(ToIntFunction<Responses.Preview> files, String one, String many, String note) {
            this.files = files;
            this.one = one;
            this.many = many;
            this.note = note;
        }

        private String key() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    static boolean isEmpty(Responses.Preview plan) {
        return List.of(Section.BACK, Section.OLDER, Section.MOVED, Section.GONE).stream()
                .allMatch(part ->
                        part.files.applyAsInt(plan) == 0 && plan.directories().getOrDefault(part.key(), 0) == 0);
    }

    String of(Responses.Preview plan) {
        String where = path.isEmpty() ? "The folder" : path;
        String moment = plan.at() + moment(plan.last());
        boolean isExact = OlderImageText.lines(plan.olderImages()).isEmpty();
        StringBuilder text = new StringBuilder(
                isEmpty(plan)
                        ? node == null
                                ? where
                                        + (isExact
                                                ? " is already in the state that it had at"
                                                : " cannot get any closer to")
                                        + " log index " + moment
                                : where + " has no changes by " + node + " to revert since log index " + moment
                        : node == null
                                ? where + " would be reverted to log index " + moment + ":"
                                : where + " would lose the changes that " + node + " has made since log index " + moment
                                        + ":");
        for (Section part : Section.values()) {
            int files = part.files.applyAsInt(plan);
            int directories = plan.directories().getOrDefault(part.key(), 0);
            if (files + directories > 0) {
                text.append('\n').append(line(plan, part, files, directories));
            }
        }
        OlderImageText.lines(plan.olderImages())
                .forEach(line -> text.append('\n').append(line));
        return text.toString();
    }

    private static String moment(Responses.@Nullable ChangeLine last) {
        return last == null
                ? ""
                : " (" + Moment.shown(last.time()) + ", " + last.node() + " " + last.what() + " " + last.path() + ")";
    }

    private static String line(Responses.Preview plan, Section part, int files, int directories) {
        int count = files > 0 ? files : directories;
        String noun = files > 0 ? (count == 1 ? "file " : "files ") : count == 1 ? "directory " : "directories ";
        List<String> some = plan.some().getOrDefault(part.key(), List.of());
        String paths = String.join(", ", some) + (some.size() < count && !isWhole(some) ? ", ..." : "");
        return String.format(
                        "%6d %-18s  %s%s",
                        count,
                        noun + (count == 1 ? part.one : part.many),
                        paths,
                        part.note.isEmpty() ? "" : "  (" + part.note + ")")
                .stripTrailing();
    }

    /// Returns whether the example paths cover all affected files, so that the printed list does not have to end
    /// with "...". This is true if there are fewer than three examples and all are directories.
    private static boolean isWhole(List<String> some) {
        return some.size() < 3 && some.stream().allMatch(one -> one.endsWith("/"));
    }
}

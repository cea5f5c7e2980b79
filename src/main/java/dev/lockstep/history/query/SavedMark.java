package dev.lockstep.history.query;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// One line of the marks file: `NAME INDEX TIME CLUSTER`.
///
/// The file is an ordinary file, so a backup carries it into a new cluster, where its log indexes mean other
/// points in time. The same holds after `lockstep recover` for the indexes that only the lost servers had.
///
/// @param created when the mark was created; empty in a line that a user has written by hand
/// @param cluster the API's id of the cluster, which is `IDENTITY.RECOVERY`; empty in the marks of Lockstep 1.2 and
///     earlier
public record SavedMark(String name, long logIndex, Optional<Instant> created, Optional<String> cluster) {
    /// The name of the marks file, which is at the top of the folder.
    public static final String FILE = ".lockstepmarks";

    private static final Pattern LINE =
            Pattern.compile("(\\S+)\\s+(\\d{1,18})(?:\\s+(\\S+)(?:\\s+([\\w-]+\\.[0-9a-f]+(?!\\S)))?)?(?:\\s.*)?");

    /// The time within which the new line of a mark is proposed. It includes the second that `created` omits.
    private static final Duration WRITTEN_WITHIN = Duration.ofSeconds(2);

    /// The changes of the marks file in the cluster's journal.
    @FunctionalInterface
    public interface Writes {
        /// Returns the earliest time among the changes after a log index, or empty if there is no such change.
        Optional<Instant> firstAfter(long logIndex) throws IOException;
    }

    /// Returns the line for a new mark.
    public static String line(String name, long logIndex, String cluster, Instant now) {
        return name + " " + logIndex + " " + now.truncatedTo(ChronoUnit.SECONDS) + " " + cluster;
    }

    public static Optional<SavedMark> parse(String line) {
        Matcher fields = LINE.matcher(line);
        if (!fields.matches()) {
            return Optional.empty();
        }
        Optional<Instant> created = Optional.ofNullable(fields.group(3)).flatMap(SavedMark::time);
        return Optional.of(new SavedMark(
                fields.group(1), Long.parseLong(fields.group(2)), created, created.map(_ -> fields.group(4))));
    }

    private static Optional<Instant> time(String text) {
        try {
            return Optional.of(Instant.parse(text));
        } catch (DateTimeParseException comment) {
            return Optional.empty();
        }
    }

    /// Returns whether the log index means the same point in time in the current cluster as when it was marked.
    ///
    /// The id decides, unless the mark has none or the cluster was recovered since. The mark is then valid if this
    /// cluster's journal shows that the marks file was written at the time of the mark. A file that has come from
    /// a backup or from a lost server was written later.
    public boolean belongsTo(String current, Writes writes) throws IOException {
        if (created.isEmpty() || cluster.equals(Optional.of(current))) {
            return true;
        }
        Instant latest = created.get().plus(WRITTEN_WITHIN);
        return identity(cluster.orElse(current)).equals(identity(current))
                && writes.firstAfter(logIndex).filter(latest::isAfter).isPresent();
    }

    private static String identity(String cluster) {
        return cluster.substring(0, cluster.lastIndexOf('.') + 1);
    }

    /// Returns the line of this mark without the id of the cluster.
    public String shownIn(String line) {
        return cluster.map(id -> line.replace(" " + id, "")).orElse(line);
    }
}

package dev.lockstep.history.verify;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The progress of a node's [SelfCheck], which is saved across restarts. The due times are given as total uptime
/// of the node, not as wall-clock times.
///
/// @param readDue when the next verification of all file contents should begin
/// @param compareDue when the folder should next be compared with the catalog
/// @param after the last file or old version that the current verification has read; empty if no verification is
///     in progress
/// @param finishedMillis when the last verification finished, in milliseconds since 1970, for display; 0 if none
///     has finished
record CheckProgress(Duration readDue, Duration compareDue, String after, long finishedMillis) {
    /// The initial progress. The first checks are delayed by an hour, because a new node has other work to do.
    static final CheckProgress NONE = new CheckProgress(Duration.ofHours(1), Duration.ofHours(1), "", 0);

    private static final Pattern FORM = Pattern.compile("""
            read (\\d{1,15})
            compare (\\d{1,15})
            after (.*)
            finished (\\d{1,18})
            """);

    static CheckProgress parse(String text) {
        Matcher known = FORM.matcher(text);
        return known.matches()
                ? new CheckProgress(
                        Duration.ofMillis(Long.parseLong(known.group(1))),
                        Duration.ofMillis(Long.parseLong(known.group(2))),
                        known.group(3),
                        Long.parseLong(known.group(4)))
                : NONE;
    }

    @Override
    public String toString() {
        return "read " + readDue.toMillis() + "\ncompare " + compareDue.toMillis() + "\nafter " + after + "\nfinished "
                + finishedMillis + "\n";
    }

    CheckProgress reading(Duration next, String last) {
        return new CheckProgress(next, compareDue, last, finishedMillis);
    }

    CheckProgress comparing(Duration next) {
        return new CheckProgress(readDue, next, after, finishedMillis);
    }

    CheckProgress finished(long nowMillis) {
        return new CheckProgress(readDue, compareDue, "", nowMillis);
    }
}

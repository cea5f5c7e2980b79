package dev.lockstep.history.verify;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// How far a node has checked itself; survives restarts. Times are running time of the node.
///
/// @param readDue        when to begin the next reading of all contents
/// @param compareDue     when to compare the folder with the catalog again
/// @param after          the last file or old content of the reading under way; empty if there is none
/// @param finishedMillis when the last reading ended, since 1970, for people; 0 if there was none
record CheckProgress(Duration readDue, Duration compareDue, String after, long finishedMillis) {
    /// A node that was just started has other things to do.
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

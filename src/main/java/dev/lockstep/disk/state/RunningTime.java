package dev.lockstep.disk.state;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Measures how long this node has been running, summed over all runs. File ages that are based on this total are
/// not affected when the wall clock is changed or is wrong during one run. Files do not age while the node is
/// stopped. Thread-safe.
public final class RunningTime implements AutoCloseable {
    private static final String FILE = "running";
    private static final Pattern SPAN = Pattern.compile("(\\d{1,18}) (\\d{1,18}) (-?\\d{1,18})");
    private static final long SAVE_EVERY_MILLIS = Duration.ofHours(1).toMillis();
    /// The threshold for detecting that somebody has changed the wall clock. A change is assumed if the wall
    /// clock drifts from the running time by more than this amount.
    private static final long STEP_MILLIS = Duration.ofSeconds(10).toMillis();
    /// The maximum number of remembered spans. A span is a period in which nobody changed the wall clock. If
    /// there are more spans, the oldest is dropped, and files from that period appear younger than they are.
    private static final int SPANS_MAX = 1_000;

    private static final Logger log = LoggerFactory.getLogger(RunningTime.class);

    private final Path directory;
    private final DurableFiles files;
    private final LongSupplier nanoTime;
    private final InstantSource wallClock;
    private final long startedNanos;
    /// The total running time when this run started.
    private final long beforeMillis;
    /// The periods in which nobody changed the wall clock, oldest first. The list is never empty.
    private final List<Span> spans;
    private long savedMillis;

    /// A period during which nobody changed the wall clock.
    ///
    /// @param fromMillis the running time at the start of the period
    /// @param toMillis the running time at the end of the period
    /// @param aheadMillis the wall clock minus the running time
    private record Span(long fromMillis, long toMillis, long aheadMillis) {}

    private RunningTime(
            Path directory, DurableFiles files, LongSupplier nanoTime, InstantSource wallClock, List<Span> spans) {
        this.directory = directory;
        this.files = files;
        this.nanoTime = nanoTime;
        this.wallClock = wallClock;
        this.startedNanos = nanoTime.getAsLong();
        this.beforeMillis = spans.isEmpty() ? 0 : spans.getLast().toMillis();
        this.savedMillis = beforeMillis;
        this.spans = spans;
        spans.add(new Span(beforeMillis, beforeMillis, wallClock.millis() - beforeMillis));
    }

    /// @param directory the state directory
    /// @param nanoTime a monotonic clock in nanoseconds
    public static RunningTime open(Path directory, DurableFiles files, LongSupplier nanoTime, InstantSource wallClock)
            throws IOException {
        List<Span> spans = new ArrayList<>();
        try {
            Matcher span = SPAN.matcher(CheckedFile.read(directory, FILE).orElse(""));
            while (span.find()) {
                spans.add(new Span(
                        Long.parseLong(span.group(1)), Long.parseLong(span.group(2)), Long.parseLong(span.group(3))));
            }
        } catch (DamagedFile damaged) {
            log.atWarn()
                    .addKeyValue("cause", damaged.getMessage())
                    .log("the file with this node's total running time is damaged; the total is reset to zero");
        }
        return new RunningTime(directory, files, nanoTime, wallClock, spans);
    }

    public synchronized Duration total() {
        return Duration.ofMillis(count());
    }

    /// Returns how long the node has run since the wall clock showed the given time. If the clock showed that
    /// time more than once, the result is measured from the last occurrence. If the node was stopped at that
    /// time, the result is measured from the next start.
    ///
    /// @param wallNanos a wall-clock time in nanoseconds since 1970, such as the ctime of a file
    public synchronized Duration since(long wallNanos) {
        long nowMillis = count();
        long wallMillis = TimeUnit.NANOSECONDS.toMillis(wallNanos);
        OptionalLong then = spans.stream()
                .filter(span -> wallMillis - span.aheadMillis() >= span.fromMillis() - STEP_MILLIS
                        // A killed node may have run for up to one save interval longer than the saved end of
                        // the span shows.
                        && wallMillis - span.aheadMillis() <= span.toMillis() + SAVE_EVERY_MILLIS)
                .mapToLong(span -> wallMillis - span.aheadMillis())
                .max();
        long atMillis = then.orElseGet(() -> spans.stream()
                .filter(span -> span.fromMillis() + span.aheadMillis() > wallMillis)
                .mapToLong(Span::fromMillis)
                .findFirst()
                .orElse(nowMillis));
        return Duration.ofMillis(Math.max(0, nowMillis - atMillis));
    }

    private long count() {
        long nowMillis = beforeMillis + TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - startedNanos);
        long aheadMillis = wallClock.millis() - nowMillis;
        Span last = spans.getLast();
        if (Math.abs(aheadMillis - last.aheadMillis()) <= STEP_MILLIS) {
            spans.set(spans.size() - 1, new Span(last.fromMillis(), nowMillis, last.aheadMillis()));
        } else {
            spans.add(new Span(last.toMillis(), nowMillis, aheadMillis));
        }
        if (spans.size() > SPANS_MAX) {
            spans.removeFirst();
        }
        if (nowMillis - savedMillis >= SAVE_EVERY_MILLIS) {
            save(nowMillis);
        }
        return nowMillis;
    }

    private void save(long nowMillis) {
        savedMillis = nowMillis;
        StringBuilder text = new StringBuilder();
        spans.forEach(span -> text.append(span.fromMillis() + " " + span.toMillis() + " " + span.aheadMillis() + "\n"));
        try {
            CheckedFile.write(files, directory, FILE, text.toString());
        } catch (IOException failure) {
            // The failure is harmless: files will only appear younger than they are.
            log.atWarn().addKeyValue("cause", failure.toString()).log("could not save this node's total running time");
        }
    }

    @Override
    public synchronized void close() {
        save(count());
    }
}

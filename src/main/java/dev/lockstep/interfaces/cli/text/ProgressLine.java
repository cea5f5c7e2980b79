package dev.lockstep.interfaces.cli.text;

import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Shows the progress of an operation in a single terminal line. The line appears only after two seconds. Closing
/// this object erases the line.
public final class ProgressLine implements AutoCloseable {
    private static final Duration AFTER = Duration.ofSeconds(2);
    private static final Duration EVERY = Duration.ofSeconds(1);
    /// The escape sequences that move the cursor to the first column and erase the line.
    private static final String CLEAR = EscapingStream.ESCAPE + "[G" + EscapingStream.ESCAPE + "[K";

    private final long begunNanos = System.nanoTime();
    private final Supplier<String> text;
    private final @Nullable Thread thread;
    private boolean isShown;
    private boolean isClosed;

    /// @param text supplies the progress text. It is called on another thread and may block.
    public ProgressLine(Supplier<String> text) {
        this.text = text;
        this.thread = Screen.ERR.isCapable()
                ? Thread.ofPlatform().daemon().name("progress").start(this::run)
                : null;
    }

    private void run() {
        try {
            Thread.sleep(AFTER);
            int columns = Screen.ERR.columns();
            while (true) {
                String now = text.get();
                String line = Duration.ofNanos(System.nanoTime() - begunNanos).toSeconds() + " s: " + now;
                show(line.substring(0, Math.min(line.length(), columns - 1)));
                Thread.sleep(EVERY);
            }
        } catch (InterruptedException ended) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void show(String line) {
        if (!isClosed) {
            isShown = true;
            System.err.print(CLEAR + line);
            System.err.flush();
        }
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        if (isShown) {
            System.err.print(CLEAR);
            System.err.flush();
        }
        if (thread != null) {
            thread.interrupt();
        }
    }
}

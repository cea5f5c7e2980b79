package dev.lockstep.disk.state;

/// Thrown if the node must not start. The message is one line that tells the administrator the cause and the
/// remedy.
public class StartRefused extends Exception {
    private final boolean isForNow;

    public StartRefused(String line) {
        this(line, false);
    }

    /// @param isForNow whether the cause is temporary, so that a later start may succeed without intervention
    StartRefused(String line, boolean isForNow) {
        super(line);
        this.isForNow = isForNow;
    }

    /// Creates an exception for a temporary cause, such as a disk that is not mounted yet or a port that is still
    /// in use.
    public static StartRefused forNow(String line) {
        return new StartRefused(line, true);
    }

    public boolean isForNow() {
        return isForNow;
    }
}

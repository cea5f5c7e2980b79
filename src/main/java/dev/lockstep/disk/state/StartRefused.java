package dev.lockstep.disk.state;

/// The node must not start. The message is one line for the administrator, with the cause and the remedy.
public class StartRefused extends Exception {
    private final boolean isForNow;

    public StartRefused(String line) {
        this(line, false);
    }

    /// @param isForNow whether a later start may succeed without anybody's help
    StartRefused(String line, boolean isForNow) {
        super(line);
        this.isForNow = isForNow;
    }

    /// For temporary causes: a disk that is not mounted yet, or a port that is still in use.
    public static StartRefused forNow(String line) {
        return new StartRefused(line, true);
    }

    public boolean isForNow() {
        return isForNow;
    }
}

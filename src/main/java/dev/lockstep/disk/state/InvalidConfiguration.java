package dev.lockstep.disk.state;

/// A setting cannot be used. The message is one line with the setting and the remedy.
public final class InvalidConfiguration extends StartRefused {
    public InvalidConfiguration(String line) {
        super(line);
    }

    private InvalidConfiguration(String line, boolean isForNow) {
        super(line, isForNow);
    }

    /// For a directory whose disk may not be mounted yet.
    public static InvalidConfiguration forNow(String line) {
        return new InvalidConfiguration(line, true);
    }
}

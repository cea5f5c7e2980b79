package dev.lockstep.disk.state;

/// Thrown if a setting cannot be used. The message is one line that names the setting and the remedy.
public final class InvalidConfiguration extends StartRefused {
    public InvalidConfiguration(String line) {
        super(line);
    }

    private InvalidConfiguration(String line, boolean isForNow) {
        super(line, isForNow);
    }

    /// Creates an exception for a problem that may be temporary, such as a directory whose disk is not mounted
    /// yet.
    public static InvalidConfiguration forNow(String line) {
        return new InvalidConfiguration(line, true);
    }
}

package dev.lockstep.history.retention;

/// A limit that can cause old versions to be pruned.
public enum HistoryLimit {
    AGE("history-age"),
    BYTES("history-bytes"),
    COUNT("history-count"),

    /// The disk is short of free space or free inodes.
    DISK("disk"),

    /// The catalog has reached its maximum number of history records.
    RECORDS("records");

    private final String text;

    HistoryLimit(String text) {
        this.text = text;
    }

    /// Returns the name of this limit in the API. If a setting controls the limit, this is the name of the
    /// setting.
    public String text() {
        return text;
    }
}

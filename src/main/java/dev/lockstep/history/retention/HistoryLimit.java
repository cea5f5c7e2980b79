package dev.lockstep.history.retention;

/// A reason for which old versions are pruned.
public enum HistoryLimit {
    AGE("history-age"),
    BYTES("history-bytes"),
    COUNT("history-count"),

    /// The free space or the free inodes.
    DISK("disk"),

    /// The number of records in the catalog.
    RECORDS("records");

    private final String text;

    HistoryLimit(String text) {
        this.text = text;
    }

    /// The name in the API, which is that of the setting if there is one.
    public String text() {
        return text;
    }
}

package dev.lockstep.interfaces.overview;

/// How urgently a state needs attention, in rising order.
public enum Severity {
    /// Nothing to do.
    OK,
    /// In progress; nothing to do.
    BUSY,
    /// The node does not answer. Only for members, never for the verdict.
    OFF,
    /// Needs attention later.
    LATER,
    /// Needs attention now.
    NOW;

    String text() {
        return name().toLowerCase(java.util.Locale.ROOT);
    }
}

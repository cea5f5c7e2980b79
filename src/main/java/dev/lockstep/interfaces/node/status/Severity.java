package dev.lockstep.interfaces.node.status;

/// How urgently a state needs attention. The constants are in order of increasing urgency.
public enum Severity {
    /// Everything is healthy, and no action is needed.
    OK,
    /// The administrator should know of the state, but it may be intended.
    NOTICE,
    /// Work is in progress, and no action is needed.
    BUSY,
    /// The node does not respond. This value describes only individual members, never the whole cluster.
    OFF,
    /// The state needs attention, but not immediately.
    LATER,
    /// The state needs attention immediately.
    NOW;

    public String text() {
        return name().toLowerCase(java.util.Locale.ROOT);
    }
}

package dev.lockstep.base.failpoint;

/// Checks a condition that only a bug can violate. Unlike `assert`, the check also runs in production, where the node
/// then logs the failure and exits instead of continuing with a corrupt state.
public final class Invariant {
    private Invariant() {}

    /// @param statement what is expected to be true
    /// @param subject the object that the statement is about
    public static void check(boolean holds, String statement, Object subject) {
        if (!holds) {
            throw new IllegalStateException("broken invariant: " + statement + ": " + subject);
        }
    }
}

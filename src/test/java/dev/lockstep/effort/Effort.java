package dev.lockstep.effort;

import java.util.Locale;

/// The level of a test run, from `-Dlockstep.effort`. It sets the number of rounds and seeds, never which tests run.
public enum Effort {
    /// The level of `./test` without options, and of Maven.
    QUICK,
    /// The level of `./test --all`, and of `./test NAME`.
    ALL,
    /// The level of `./test --soak`.
    SOAK;

    private static final Effort CHOSEN =
            valueOf(System.getProperty("lockstep.effort", "quick").toUpperCase(Locale.ROOT));

    public static int of(int quick, int all, int soak) {
        return switch (CHOSEN) {
            case QUICK -> quick;
            case ALL -> all;
            case SOAK -> soak;
        };
    }

    /// Returns `soak` in a soak run, and `all` at the two other levels.
    public static int of(int all, int soak) {
        return of(all, all, soak);
    }

    public static boolean isSoak() {
        return CHOSEN == SOAK;
    }
}

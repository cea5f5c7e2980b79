package dev.lockstep.interfaces.cli.config;

/// Parses the two modes in which a cluster replicates file owners: `names` and `numbers`.
public final class OwnerKinds {
    static final String NAMES = "names";
    private static final String NUMBERS = "numbers";

    private OwnerKinds() {}

    /// Returns whether the text selects the mode `numbers`.
    ///
    /// @throws IllegalArgumentException if the text is neither `names` nor `numbers`
    public static boolean isNumbers(String kind) {
        if (!kind.equals(NAMES) && !kind.equals(NUMBERS)) {
            throw new IllegalArgumentException("owners must be " + NAMES + " or " + NUMBERS + ", not " + kind);
        }
        return kind.equals(NUMBERS);
    }
}

package dev.lockstep.interfaces.cli.config;

/// The two ways in which a cluster replicates owners, as people write them.
public final class OwnerKinds {
    static final String NAMES = "names";
    private static final String NUMBERS = "numbers";

    private OwnerKinds() {}

    /// @throws IllegalArgumentException if the text is neither of the two kinds
    public static boolean isNumbers(String kind) {
        if (!kind.equals(NAMES) && !kind.equals(NUMBERS)) {
            throw new IllegalArgumentException("owners are " + NAMES + " or " + NUMBERS + ", not " + kind);
        }
        return kind.equals(NUMBERS);
    }
}

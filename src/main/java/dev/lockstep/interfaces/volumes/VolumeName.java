package dev.lockstep.interfaces.volumes;

import java.util.regex.Pattern;

/// The name of a volume: `uploads` for Docker, `NAMESPACE/CLAIM-ID` for Kubernetes.
public record VolumeName(String text) implements Comparable<VolumeName> {
    /// The directory of all volumes in the folder.
    static final String TOP = "volumes";

    /// A part is a file name, with room for the suffix of the record.
    private static final String PART = "[a-zA-Z0-9][a-zA-Z0-9_.-]{0,239}";

    private static final Pattern VALID = Pattern.compile(PART + "(/" + PART + ")?");

    /// @throws IllegalArgumentException with a line for the user
    public VolumeName {
        if (!isValid(text)) {
            throw new IllegalArgumentException("no volume can be called " + text.replaceAll("\\p{Cntrl}", "?")
                    + ": begin with a letter or digit, and use at most 240 of these and _ . -");
        }
    }

    public static boolean isValid(String text) {
        return VALID.matcher(text).matches();
    }

    /// Its directory, relative to the root of the folder.
    public String path() {
        return TOP + "/" + text;
    }

    /// Whether the directory of one is inside that of the other.
    boolean overlaps(VolumeName other) {
        return text.startsWith(other.text + "/") || other.text.startsWith(text + "/");
    }

    @Override
    public int compareTo(VolumeName other) {
        return text.compareTo(other.text);
    }

    @Override
    public String toString() {
        return text;
    }
}

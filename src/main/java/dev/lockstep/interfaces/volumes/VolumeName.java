package dev.lockstep.interfaces.volumes;

import java.util.regex.Pattern;

/// The name of a volume: `uploads` for Docker, `NAMESPACE/CLAIM-ID` for Kubernetes.
public record VolumeName(String text) implements Comparable<VolumeName> {
    /// The directory in the folder that contains all volumes.
    public static final String TOP = "volumes";

    /// The pattern for one component of a volume name. The limit of 240 characters ensures that the component
    /// with the suffix `.json` is still a valid file name.
    private static final String PART = "[a-zA-Z0-9][a-zA-Z0-9_.-]{0,239}";

    private static final Pattern VALID = Pattern.compile(PART + "(/" + PART + ")?");

    /// @throws IllegalArgumentException if the name is invalid; the message is one line for the user
    public VolumeName {
        if (!isValid(text)) {
            throw new IllegalArgumentException("invalid volume name " + text.replaceAll("\\p{Cntrl}", "?")
                    + ": start with a letter or digit, and use at most 240 letters, digits and the characters _ . -");
        }
    }

    public static boolean isValid(String text) {
        return VALID.matcher(text).matches();
    }

    /// Returns the directory of the volume, relative to the root of the folder.
    public String path() {
        return TOP + "/" + text;
    }

    /// Returns whether the directory of either volume is inside the directory of the other volume.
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

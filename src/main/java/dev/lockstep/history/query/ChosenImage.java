package dev.lockstep.history.query;

import java.util.List;

/// The image of a SQLite database that is delivered for an earlier point in time.
///
/// @param time when the image was proposed, in ISO 8601
/// @param node the node on which the database was written
/// @param isSubstitute whether the image of the requested log index is no longer available, so that this older one
///     takes its place
public record ChosenImage(String path, String time, String node, boolean isSubstitute) {
    /// The response header that describes the image of a download.
    public static final String HEADER = "Lockstep-Older-Image";

    private static final String SUBSTITUTE = "substitute";

    /// Parses the result of [#toHeader].
    public static ChosenImage ofHeader(String path, String header) {
        List<String> words = List.of(header.split(" ", -1));
        return new ChosenImage(path, words.get(0), words.get(1), words.lastIndexOf(SUBSTITUTE) == 2);
    }

    public String toHeader() {
        return time + " " + node + (isSubstitute ? " " + SUBSTITUTE : "");
    }

    /// Returns whether the user has to be told about this image. A log index names an image exactly. A time does not,
    /// because the transactions between two images become visible only in the second.
    ///
    /// @param isTime whether the user has given a time instead of a log index
    public boolean mayBeOlderThanNamed(boolean isTime) {
        return isSubstitute || isTime;
    }
}

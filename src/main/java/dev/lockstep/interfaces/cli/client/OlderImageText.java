package dev.lockstep.interfaces.cli.client;

import dev.lockstep.history.query.ChosenImage;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Tells the user that a database is delivered in an older state than was requested.
public final class OlderImageText {
    private OlderImageText() {}

    public static String of(ChosenImage image) {
        String state = "its state of " + Moment.local(image.time()) + " (written on " + image.node() + ")";
        return image.isSubstitute()
                ? "the requested state of the database " + image.path() + " is no longer available, so you get " + state
                        + ", which is older"
                : "the database " + image.path() + " was not copied at exactly that time, so you get " + state
                        + ", which lacks any later transactions";
    }

    /// @param images null in the response of Lockstep 1.2
    public static List<String> lines(@Nullable List<ChosenImage> images) {
        return images == null
                ? List.of()
                : images.stream().map(image -> "Warning: " + of(image) + ".").toList();
    }
}

package dev.lockstep.interfaces.api.request;

import dev.lockstep.interfaces.node.checks.FolderAccess.Wish;
import java.io.IOException;

/// One line of `Routes`.
///
/// @param method `GET` includes `HEAD`
/// @param path   ends in a slash if a path follows
/// @param role   the lowest one that is sufficient
/// @param guests the rule for local users who have no role
public record Route(String method, String path, Role role, Needs needs, GuestRule guests, Handler handler) {
    /// The nodes that cannot serve a route refuse it.
    public enum Needs {
        NOTHING,
        /// A witness has none.
        FOLDER,
        /// Neither a witness nor a reader changes files.
        WRITER
    }

    /// How far a local user who is no administrator may use a route.
    public sealed interface GuestRule {
        record Refused() implements GuestRule {}

        /// The request concerns no file.
        record Allowed(Fields shown) implements GuestRule {}

        /// Allowed if the disk would allow the wish for the path in the address.
        record AsOnDisk(Wish wish, Fields shown) implements GuestRule {}
    }

    @FunctionalInterface
    public interface Handler {
        void answer(ApiCall call) throws IOException, InterruptedException;
    }
}

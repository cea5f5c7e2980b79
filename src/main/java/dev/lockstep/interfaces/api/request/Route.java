package dev.lockstep.interfaces.api.request;

import dev.lockstep.interfaces.node.checks.FolderAccess.Wish;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;

/// One entry of the route table in `Routes`.
///
/// @param method the HTTP method. A `GET` route also serves `HEAD`.
/// @param path the URL path. A trailing slash means that the path of a file or directory is appended, as in
///     `/v1/files/PATH`.
/// @param role the lowest role that may use the route
/// @param guests the rule for local users who have no role
/// @param confinedParameters the query parameters that a credential for one directory may use. If absent, the
///     route refuses such credentials
public record Route(
        String method,
        String path,
        Role role,
        Needs needs,
        GuestRule guests,
        Handler handler,
        Optional<Set<String>> confinedParameters) {
    /// Creates a route that refuses credentials for one directory.
    public Route(String method, String path, Role role, Needs needs, GuestRule guests, Handler handler) {
        this(method, path, role, needs, guests, handler, Optional.empty());
    }

    /// The capability that a node needs to serve a route. A node that lacks the capability refuses the request.
    public enum Needs {
        NOTHING,
        /// The route needs a copy of the folder. A witness node stores no files, so it refuses the request.
        FOLDER,
        /// The route changes files, so witness nodes and read-only nodes refuse the request.
        WRITER
    }

    /// Defines whether and how a guest, which is a local user who is not an administrator, may use a route.
    public sealed interface GuestRule {
        record Refused() implements GuestRule {}

        /// Guests (unprivileged local users) may always use the route, because the request does not refer to a
        /// specific file.
        record Allowed(Fields shown) implements GuestRule {}

        /// Guests (unprivileged local users) may use the route if the file permissions allow the operation
        /// `wish` on the path in the URL.
        record AsOnDisk(Wish wish, Fields shown) implements GuestRule {}
    }

    @FunctionalInterface
    public interface Handler {
        void answer(ApiCall call) throws IOException, InterruptedException;
    }
}

package dev.lockstep.interfaces.api.request;

import org.jspecify.annotations.Nullable;

/// The identity of the sender of a request.
///
/// @param name the name of the local user, the name of the credential, or the name in the browser's sign-in link
/// @param role the role, or null for a local user who is not an administrator and is limited by the file
///     permissions
public record Person(String name, @Nullable Role role) {
    /// The name that is used for a browser whose sign-in link contained no name.
    public static final String BROWSER = "browser";

    public boolean may(Role needed) {
        return role != null && role.includes(needed);
    }
}

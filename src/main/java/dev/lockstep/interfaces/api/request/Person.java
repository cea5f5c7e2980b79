package dev.lockstep.interfaces.api.request;

import org.jspecify.annotations.Nullable;

/// Who sends a request.
///
/// @param name of the local user, of the credential, or in the link that signed the browser in
/// @param role null for a local user who is no administrator, and may do as much as on the disk
public record Person(String name, @Nullable Role role) {
    /// The name of a browser whose link had none.
    public static final String BROWSER = "browser";

    public boolean may(Role needed) {
        return role != null && role.includes(needed);
    }
}

package dev.lockstep.interfaces.api.request;

import java.util.Locale;
import java.util.stream.Stream;

/// The permission levels of the API. Each role includes the permissions of the roles before it.
public enum Role {
    /// Marks the routes that expose no data, such as the static files of the dashboard. No credential has this
    /// role.
    ANYBODY,
    READ,
    WRITE,
    ADMIN;

    boolean includes(Role needed) {
        return compareTo(needed) >= 0;
    }

    /// Returns the role with this name.
    ///
    /// @throws IllegalArgumentException if the role does not exist
    public static Role parse(String name) {
        return Stream.of(READ, WRITE, ADMIN)
                .filter(role -> role.toString().equalsIgnoreCase(name.strip()))
                .findFirst()
                .orElseThrow(() ->
                        new IllegalArgumentException("the role must be read, write or admin, not '" + name + "'"));
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}

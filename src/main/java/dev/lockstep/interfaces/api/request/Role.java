package dev.lockstep.interfaces.api.request;

import java.util.Locale;
import java.util.stream.Stream;

/// Permissions on the API. Each role includes the previous ones.
public enum Role {
    /// For routes that contain no data, such as the files of the dashboard. No credential has this role.
    ANYBODY,
    READ,
    WRITE,
    ADMIN;

    boolean includes(Role needed) {
        return compareTo(needed) >= 0;
    }

    /// @throws IllegalArgumentException if the role does not exist
    public static Role parse(String name) {
        return Stream.of(READ, WRITE, ADMIN)
                .filter(role -> role.toString().equalsIgnoreCase(name.strip()))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("a role is read, write or admin, not '" + name + "'"));
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}

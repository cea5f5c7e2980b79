package dev.lockstep.disk.state;

import dev.lockstep.base.model.Address;

/// Checks that a port is free, or names the program that uses it.
public final class PortCheck {
    private PortCheck() {}

    /// @throws StartRefused if the port is in use; the message names the port and the program
    public static void requireFree(PortPurpose purpose, Address address) throws StartRefused {
        new PortHolder(Machine.real()).requireFree(purpose, address);
    }
}

package dev.lockstep.disk.state;

/// Describes what a port is used for, in error messages.
///
/// @param option the command-line option that sets the port
public record PortPurpose(String name, String option) {
    public static final PortPurpose RAFT = new PortPurpose("Raft", "--listen");
    public static final PortPurpose HTTP = new PortPurpose("HTTP", "--http");
    public static final PortPurpose HTTPS = new PortPurpose("HTTPS", "--https");

    /// Returns a copy that names a different command-line option in error messages.
    public PortPurpose setBy(String otherOption) {
        return new PortPurpose(name, otherOption);
    }
}

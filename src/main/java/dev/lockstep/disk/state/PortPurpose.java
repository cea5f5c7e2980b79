package dev.lockstep.disk.state;

/// The use of a port, for messages.
///
/// @param option changes the port
public record PortPurpose(String name, String option) {
    public static final PortPurpose RAFT = new PortPurpose("Raft", "--listen");
    public static final PortPurpose HTTP = new PortPurpose("HTTP", "--http");
    public static final PortPurpose HTTPS = new PortPurpose("HTTPS", "--https");

    /// For a command that has another option for this port.
    public PortPurpose setBy(String otherOption) {
        return new PortPurpose(name, otherOption);
    }
}

package dev.lockstep.cluster.catalog.records;

/// Thrown if a newer version of Lockstep wrote a log entry that this version cannot read. The node must stop,
/// because skipping the entry would make this node's catalog differ from the catalogs of the other nodes.
public final class UnknownFormat extends IllegalStateException {
    public UnknownFormat(long logIndex, int format, int known) {
        super("entry " + logIndex + " of the log has format " + format + ", but this version reads only up to format "
                + known + ": start this node with the version of Lockstep that the other nodes run");
    }
}

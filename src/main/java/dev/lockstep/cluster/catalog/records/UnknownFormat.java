package dev.lockstep.cluster.catalog.records;

/// A newer version of the program wrote a log entry that this version cannot read. The node must stop: skipping
/// the entry would fork the cluster.
public final class UnknownFormat extends IllegalStateException {
    public UnknownFormat(long logIndex, int format, int known) {
        super("entry " + logIndex + " of the log has format " + format + ", this version knows up to " + known
                + ": start this node with the version of Lockstep that the other nodes run");
    }
}

package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.CommandCodec;

/// Encodes the commands of tests that do not depend on the log format.
public final class Commands {
    private Commands() {}

    /// Encodes a command in the newest format.
    public static Bytes encode(Command command) {
        return CommandCodec.encode(command, CommandCodec.FORMAT);
    }
}

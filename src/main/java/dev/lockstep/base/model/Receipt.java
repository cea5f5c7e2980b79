package dev.lockstep.base.model;

/// Identifies a proposal by its id and its bytes. The id alone repeats if a virtual machine is reverted with its
/// memory.
///
/// @param checksum of the command; [#UNKNOWN] in records that an older build has written
public record Receipt(OperationId operation, long checksum) {
    public static final long UNKNOWN = 0;

    public static Receipt of(OperationId operation, Bytes command) {
        return new Receipt(operation, checksum(command));
    }

    public static long checksum(Bytes command) {
        return new Checksum().add(command).value();
    }

    /// Whether both are of the same proposal, as far as their checksums are known.
    public boolean matches(Receipt other) {
        return operation.equals(other.operation)
                && (checksum == other.checksum || checksum == UNKNOWN || other.checksum == UNKNOWN);
    }
}

package dev.lockstep.base.model;

/// Identifies a proposal by its id and a checksum of its bytes. The id alone is not enough: a virtual machine
/// that is restored from a memory snapshot uses the same ids again.
///
/// @param checksum the checksum of the encoded command; [#UNKNOWN] in records that an older release has written
public record Receipt(OperationId operation, long checksum) {
    public static final long UNKNOWN = 0;

    public static Receipt of(OperationId operation, Bytes command) {
        return new Receipt(operation, checksum(command));
    }

    public static long checksum(Bytes command) {
        return new Checksum().add(command).value();
    }

    /// Whether both receipts identify the same proposal. An unknown checksum matches any checksum.
    public boolean matches(Receipt other) {
        return operation.equals(other.operation)
                && (checksum == other.checksum || checksum == UNKNOWN || other.checksum == UNKNOWN);
    }
}

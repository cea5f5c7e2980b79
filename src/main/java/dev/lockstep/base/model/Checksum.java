package dev.lockstep.base.model;

import java.nio.ByteBuffer;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/// A checksum of 64 bits over several values, made of two CRCs. It distinguishes values that nobody has forged, at a
/// fraction of the cost of a [Digest]. For one thread.
public final class Checksum {
    private final CRC32 upper = new CRC32();
    private final CRC32C lower = new CRC32C();

    public Checksum add(Bytes bytes) {
        return add(bytes.size()).update(bytes.unsafeArray());
    }

    public Checksum add(long number) {
        return update(ByteBuffer.allocate(Long.BYTES).putLong(number).array());
    }

    public Checksum add(Content content) {
        return switch (content) {
            case Content.File file -> add(1).add(file.digest().bytes());
            case Content.Symlink link -> add(2).add(link.target());
            case Content.Directory() -> add(3);
        };
    }

    private Checksum update(byte[] bytes) {
        upper.update(bytes);
        lower.update(bytes);
        return this;
    }

    /// @return never 0
    public long value() {
        long value = upper.getValue() << Integer.SIZE | lower.getValue();
        return value == 0 ? 1 : value;
    }
}

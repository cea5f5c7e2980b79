package dev.lockstep.base.model;

import java.nio.ByteBuffer;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/// A 64-bit checksum over several values, made of two CRCs. It is much cheaper than a [Digest], but it does not
/// protect against deliberate collisions. Not thread-safe.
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

    /// Returns the checksum, which is never 0.
    public long value() {
        long value = upper.getValue() << Integer.SIZE | lower.getValue();
        return value == 0 ? 1 : value;
    }
}

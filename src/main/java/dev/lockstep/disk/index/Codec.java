package dev.lockstep.disk.index;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Function;

/// Converts the keys or values of a [SpillingMap] to bytes and back. Encoded keys, compared as unsigned bytes,
/// must sort in the natural order of the keys.
public record Codec<T>(BiConsumer<ByteBuffer, T> writer, Function<ByteBuffer, T> reader) {
    /// The maximum size of one encoded key. Values may be larger.
    public static final int BYTES_MAX = 16 << 10;

    public static final Codec<EntryId> ENTRY =
            new Codec<>((out, id) -> out.putLong(id.value()), in -> new EntryId(in.getLong()));
    public static final Codec<Long> NUMBER = new Codec<>((out, number) -> putSigned(out, number), Codec::getSigned);

    /// Encodes a name without its length, so the name must be the last part of a key or value.
    public static final Codec<Name> NAME =
            new Codec<>((out, name) -> out.put(name.bytes().unsafeArray()), in -> new Name(Bytes.copyOf(in)));

    /// Encodes bytes without their length, so the bytes must be the last part of a key or value.
    public static final Codec<Bytes> BYTES = new Codec<>((out, bytes) -> out.put(bytes.unsafeArray()), Bytes::copyOf);

    public static final Codec<Revision> REVISION = new Codec<>(
            (out, revision) -> out.putLong(revision.logIndex()).putInt(revision.position()),
            in -> new Revision(in.getLong(), in.getInt()));

    /// Encodes a digest without its length, so the digest must be the last part of a key or value.
    public static final Codec<Digest> DIGEST =
            new Codec<>((out, digest) -> out.put(digest.bytes().unsafeArray()), in -> new Digest(Bytes.copyOf(in)));

    public static final Codec<Inode> INODE = new Codec<>(
            (out, inode) -> putSigned(out, inode.number(), inode.birthNanos(), inode.device(), inode.name()), in -> {
                long number = getSigned(in);
                long birthNanos = getSigned(in);
                return new Inode(getSigned(in), number, birthNanos, getSigned(in));
            });

    /// Returns a codec for a path that is the last part of a value. Each decoded path shares its ancestors with the
    /// previous one.
    public static Codec<RelativePath> paths() {
        AtomicReference<RelativePath> previous = new AtomicReference<>(RelativePath.ROOT);
        return new Codec<>(
                (out, path) -> out.put(path.toBytes().unsafeArray()),
                in -> previous.updateAndGet(RelativePath.of(Bytes.copyOf(in))::sharedWith));
    }

    /// Writes numbers with the sign bit flipped, so that negative numbers sort first.
    public static void putSigned(ByteBuffer out, long... numbers) {
        for (long number : numbers) {
            out.putLong(number ^ Long.MIN_VALUE);
        }
    }

    public static long getSigned(ByteBuffer in) {
        return in.getLong() ^ Long.MIN_VALUE;
    }
}

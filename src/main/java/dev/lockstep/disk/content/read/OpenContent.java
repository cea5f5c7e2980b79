package dev.lockstep.disk.content.read;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.folder.FileHandle;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import org.jspecify.annotations.Nullable;

/// A file content that is open for reading. Not thread-safe.
public interface OpenContent extends AutoCloseable {
    int COMPARE_BYTES = 1 << 16;

    long sizeBytes();

    /// Returns the disk space that a copy needs. For a sparse file, this is less than the size.
    default long dataBytes() throws IOException {
        return sizeBytes();
    }

    /// Reads bytes starting at `offset`, until `target` is full or the content ends.
    ///
    /// @throws IOException if the file no longer holds this content
    void read(ByteBuffer target, long offset) throws IOException;

    /// Receives the bytes of a file sequentially.
    @FunctionalInterface
    interface Sink {
        void write(ByteBuffer bytes) throws IOException;
    }

    /// Passes the bytes from `from` (inclusive) to `to` (exclusive) to the sink. The range must be within the
    /// content.
    default void read(long from, long to, Sink sink) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(Math.clamp(to - from, 1, COMPARE_BYTES));
        for (long at = from; at < to; at += buffer.capacity()) {
            read(buffer.clear().limit((int) Math.min(buffer.capacity(), to - at)), at);
            sink.write(buffer.flip());
        }
    }

    /// Returns whether this file data begins with the bytes of `other`. To find out, this method hashes as many
    /// bytes as `other` has.
    default boolean beginsWith(Content.File other) throws IOException {
        if (other.sizeBytes() > sizeBytes()) {
            return false;
        }
        MessageDigest digester = Digest.digester();
        read(0, other.sizeBytes(), digester::update);
        return Digest.finish(digester).equals(other.digest());
    }

    /// Returns the given number of bytes from the start of the content. They must fit into memory.
    default Bytes first(long bytes) throws IOException {
        ByteBuffer first = ByteBuffer.allocate(Math.toIntExact(bytes));
        read(first, 0);
        return Bytes.wrap(first.array());
    }

    /// Copies the whole content into an empty file.
    void copyTo(FileHandle target) throws IOException;

    /// Reads and hashes the whole content.
    ///
    /// @throws IOException if the file no longer holds this content
    Digest digest() throws IOException;

    /// Returns this object if its bytes match the digest. Otherwise closes it and returns null.
    default @Nullable OpenContent verified(Digest expected) throws IOException {
        boolean isRight = false;
        try {
            isRight = digest().equals(expected);
            return isRight ? this : null;
        } finally {
            if (!isRight) {
                close();
            }
        }
    }

    /// Returns whether `file` could be an incomplete copy of this content, as a power loss leaves it (a torn
    /// write). Such a file is not longer than the content, and each of its bytes is either correct or zero.
    default boolean isTornIn(FileHandle file) throws IOException {
        long sizeBytes = file.stamp().sizeBytes();
        if (sizeBytes > sizeBytes()) {
            return false;
        }
        ByteBuffer there = ByteBuffer.allocate(COMPARE_BYTES);
        ByteBuffer expected = ByteBuffer.allocate(COMPARE_BYTES);
        for (long at = 0; at < sizeBytes; at += there.limit()) {
            if (file.read(there.clear(), at) <= 0) {
                return false;
            }
            there.flip();
            read(expected.clear().limit(there.limit()), at);
            for (int i = 0; i < there.limit(); i++) {
                if (there.get(i) != 0 && there.get(i) != expected.get(i)) {
                    return false;
                }
            }
        }
        return true;
    }

    @Override
    void close();
}

package dev.lockstep.disk.content.read;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// An [OpenContent] that reads the data from an open file.
public final class OpenFile implements OpenContent {
    /// The buffer size for sending. It is small, because the buffer stays in memory while a slow client reads.
    private static final int SEND_BYTES = 32 << 10;

    private final FileHandle file;
    private final @Nullable Stamp mustStay;
    private final long sizeBytes;
    private boolean mayGrow;
    /// The expected digest if [#toSend] was called, and null otherwise.
    private @Nullable Digest sent;
    private boolean isVerified;

    /// Wraps the first `sizeBytes` bytes of an open file.
    ///
    /// @param mustStay the stat data that must not change while the file is read, or null if no user can write to
    ///     the file
    public OpenFile(FileHandle file, long sizeBytes, @Nullable Stamp mustStay) {
        this.file = file;
        this.sizeBytes = sizeBytes;
        this.mustStay = mustStay;
    }

    @Override
    public long sizeBytes() {
        return sizeBytes;
    }

    @Override
    public long dataBytes() throws IOException {
        return Math.min(sizeBytes, file.dataBytes());
    }

    @Override
    public void read(ByteBuffer target, long offset) throws IOException {
        long at = offset;
        while (target.hasRemaining() && at < sizeBytes) {
            // The file may be longer than the content.
            int length = (int) Math.min(target.remaining(), sizeBytes - at);
            int got = file.read(target.slice(target.position(), length), at);
            if (got < 0) {
                throw new IOException("the file is shorter than expected: " + file.path());
            }
            at += got;
            target.position(target.position() + got);
        }
        requireUnchanged();
    }

    @Override
    public void read(long from, long to, Sink sink) throws IOException {
        if (sent == null) {
            OpenContent.super.read(from, to, sink);
            return;
        }
        ByteBuffer buffer = ByteBuffer.allocate(Math.clamp(to - from, 1, SEND_BYTES));
        for (long at = from; at < to; at += buffer.capacity()) {
            read(buffer.clear().limit((int) Math.min(buffer.capacity(), to - at)), at);
            boolean isLast = at + buffer.limit() == to;
            if (isLast && (hasChanged() || (to - from == sizeBytes && !isVerified)) && !digest().equals(sent)) {
                throw new IOException("the file changed while it was being read: " + file.path());
            }
            sink.write(buffer.flip());
        }
    }

    /// Prepares this file for sending to a client. The file may grow or be renamed during the transfer. If the
    /// file has changed, [#read(long, long, Sink)] verifies the digest before it delivers the last bytes. That
    /// method also verifies the digest if it reads the whole content and the content has not been verified yet.
    ///
    /// @param verifies whether to verify the digest during this call as well
    /// @return this object. If the file does not match the content, closes the file and returns null
    public @Nullable OpenFile toSend(Content.File content, boolean verifies) throws IOException {
        sent = content.digest();
        isVerified = verifies;
        boolean isRight = false;
        try {
            isRight = sizeBytes == content.sizeBytes() && (!verifies || digest().equals(sent));
            return isRight ? this : null;
        } finally {
            if (!isRight) {
                close();
            }
        }
    }

    @Override
    public void copyTo(FileHandle target) throws IOException {
        if (file.copyTo(target, sizeBytes) != sizeBytes) {
            throw new IOException("the file is shorter than expected: " + file.path());
        }
        requireUnchanged();
    }

    @Override
    public Digest digest() throws IOException {
        Digest digest = FileDigests.of(file, sizeBytes);
        requireUnchanged();
        return digest;
    }

    /// Allows the file to grow while it is read, and returns this object.
    public OpenFile growing() {
        mayGrow = true;
        return this;
    }

    private boolean hasChanged() throws IOException {
        return mustStay != null && !file.stamp().isUnchangedSince(mustStay);
    }

    private void requireUnchanged() throws IOException {
        if (mustStay != null
                && sent == null
                && hasChanged()
                && !(mayGrow && file.stamp().isLongerThan(mustStay))) {
            throw new IOException("the file changed while it was being read: " + file.path());
        }
    }

    @Override
    public void close() {
        file.close();
    }
}

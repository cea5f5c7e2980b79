package dev.lockstep.disk.content.read;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// A content in a file.
public final class OpenFile implements OpenContent {
    /// Small, because a slow client keeps it in memory.
    private static final int SEND_BYTES = 32 << 10;

    private final FileHandle file;
    private final @Nullable Stamp mustStay;
    private final long sizeBytes;
    private boolean mayGrow;
    /// Set by [#toSend].
    private @Nullable Digest sent;
    private boolean isVerified;

    /// @param mustStay the stamp that the file must keep while it is read; null if no user can write to the file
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
                throw new IOException("shorter than its content: " + file.path());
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
                throw new IOException("changed while it was read: " + file.path());
            }
            sink.write(buffer.flip());
        }
    }

    /// From now on the file may grow or be renamed while it is read. [#read(long, long, Sink)] then compares the
    /// digest before it passes on the last bytes, as it does for a whole content that was not verified.
    ///
    /// @param verifies whether to compare the digest now as well
    /// @return null, with the file closed, if the file does not hold the content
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
            throw new IOException("shorter than its content: " + file.path());
        }
        requireUnchanged();
    }

    @Override
    public Digest digest() throws IOException {
        Digest digest = FileDigests.of(file, sizeBytes);
        requireUnchanged();
        return digest;
    }

    /// From now on it is no error if the file becomes longer.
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
            throw new IOException("changed while it was read: " + file.path());
        }
    }

    @Override
    public void close() {
        file.close();
    }
}

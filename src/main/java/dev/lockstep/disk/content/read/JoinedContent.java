package dev.lockstep.disk.content.read;

import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.folder.FileHandle;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.concurrent.atomic.AtomicLong;

/// The content of a file that is stored in two parts: an earlier revision (`base`), and the bytes that were
/// appended to that revision (`added`).
public final class JoinedContent implements OpenContent {
    private final OpenContent base;
    private final OpenContent added;

    public JoinedContent(OpenContent base, OpenContent added) {
        this.base = base;
        this.added = added;
    }

    @Override
    public long sizeBytes() {
        return base.sizeBytes() + added.sizeBytes();
    }

    @Override
    public void read(ByteBuffer target, long offset) throws IOException {
        if (offset < base.sizeBytes()) {
            base.read(target, offset);
        }
        added.read(target, Math.max(0, offset - base.sizeBytes()));
    }

    @Override
    public void copyTo(FileHandle target) throws IOException {
        base.copyTo(target);
        AtomicLong at = new AtomicLong(base.sizeBytes());
        added.read(0, added.sizeBytes(), bytes -> target.write(bytes, at.getAndAdd(bytes.remaining())));
    }

    @Override
    public Digest digest() throws IOException {
        MessageDigest digester = Digest.digester();
        read(0, sizeBytes(), digester::update);
        return Digest.finish(digester);
    }

    @Override
    public void close() {
        base.close();
        added.close();
    }
}

package dev.lockstep.disk.content.read;

import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.folder.FileHandle;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;

/// Hashes open files.
public final class FileDigests {
    private static final int BUFFER_BYTES = 1 << 16;

    private FileDigests() {}

    public static Digest of(FileHandle file, long sizeBytes) throws IOException {
        MessageDigest digester = Digest.digester();
        ByteBuffer buffer = ByteBuffer.allocate(Math.clamp(sizeBytes, 1, BUFFER_BYTES));
        long at = 0;
        while (at < sizeBytes) {
            int got = file.read(buffer.clear().limit((int) Math.min(buffer.capacity(), sizeBytes - at)), at);
            if (got < 0) {
                break;
            }
            digester.update(buffer.flip());
            at += got;
        }
        return Digest.finish(digester);
    }
}

package dev.lockstep.disk.content.read;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.folder.FileHandle;
import java.io.IOException;
import java.nio.ByteBuffer;

/// An [OpenContent] that reads the file data from memory.
public record OpenBytes(Digest digest, Bytes content) implements OpenContent {
    @Override
    public long sizeBytes() {
        return content.size();
    }

    @Override
    public void read(ByteBuffer target, long offset) {
        int size = Math.clamp(content.size() - offset, 0, target.remaining());
        target.put(content.buffer().slice((int) Math.min(offset, content.size()), size));
    }

    @Override
    public void copyTo(FileHandle target) throws IOException {
        target.write(content.buffer(), 0);
    }

    @Override
    public void close() {}
}

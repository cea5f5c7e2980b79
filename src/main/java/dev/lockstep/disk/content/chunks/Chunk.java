package dev.lockstep.disk.content.chunks;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.disk.content.read.OpenContent;
import java.io.IOException;
import java.util.List;

/// A piece of a file, produced by content-defined chunking. A chunk boundary depends only on the bytes just
/// before it. Two revisions therefore have the same boundaries where their bytes are equal, even after an
/// insertion.
///
/// @param sum a checksum that is only used to compare chunks; the whole content is verified by its digest
public record Chunk(int length, long sum) {
    public static final int LENGTH_MAX = 1 << 20;
    /// Splits a byte range of a file into chunks.
    ///
    /// @param from the offset of the first chunk
    /// @param limit the approximate number of bytes to split
    public static List<Chunk> cut(OpenContent content, long from, long limit) throws IOException {
        Chunker chunker = new Chunker();
        long to = Math.min(content.sizeBytes(), from + limit + LENGTH_MAX);
        content.read(from, to, chunker::take);
        return chunker.chunks(to == content.sizeBytes());
    }

    public boolean is(Bytes bytes) {
        return bytes.size() == length && Chunker.sum(bytes) == sum;
    }
}

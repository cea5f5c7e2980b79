package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.naming.ConflictMark;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/// Computes the name of a conflict copy, such as `stem (conflict node1 1a2b3c4d).ext`. The inputs are the
/// original name, the proposing node and the content. If the original name already has a `(conflict ...)` suffix,
/// that suffix is replaced, so that names do not keep growing.
///
/// @param wanted the name that is already in use
/// @param node the node that proposed the conflicting change
/// @param fingerprint a digest that gives different file contents different conflict names
record ConflictName(Name wanted, NodeId node, Digest fingerprint) {
    /// @param attempt 1 for the name without a number; 2 or higher for a name with that number
    Name name(long attempt) {
        ConflictMark.Parts parts = ConflictMark.parts(wanted);
        byte[] start = parts.stem().getBytes(StandardCharsets.ISO_8859_1);
        byte[] end =
                (ConflictMark.of(node, fingerprint, attempt) + parts.extension()).getBytes(StandardCharsets.ISO_8859_1);
        byte[] kept = cut(start, Name.BYTES_MAX - end.length);
        return new Name(Bytes.wrap(kept).concat(Bytes.wrap(end)));
    }

    private byte[] cut(byte[] stem, int bytesMax) {
        if (stem.length <= bytesMax) {
            return stem;
        }
        int end = bytesMax;
        // A byte of the form 10xxxxxx continues a UTF-8 character, which must not be split.
        while (wanted.isUtf8() && end > 0 && (stem[end] & 0xc0) == 0x80) {
            end--;
        }
        return Arrays.copyOf(stem, end);
    }
}

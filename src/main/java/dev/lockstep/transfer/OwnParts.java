package dev.lockstep.transfer;

import dev.lockstep.content.OpenContent;
import dev.lockstep.content.Part;
import dev.lockstep.content.Receiver;
import dev.lockstep.model.Bytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Finds the parts of a wanted content that a local file already contains, usually the previous revision. Used by
/// one thread at a time.
final class OwnParts implements Pulls.Parts, AutoCloseable {
    /// In larger files only parts at an unchanged offset are found, because the table of all parts would take too
    /// much memory.
    private static final long SEARCHED_BYTES_MAX = 32L << 30;

    private final OpenContent own;
    private final long sizeBytes;
    private final Wanted wanted;
    private final Deque<Part> ahead = new ArrayDeque<>();
    /// Offset in the local file minus offset in the wanted content, at the last part that was found.
    private long shift;
    /// Offsets of the parts that were found unmoved, and not written yet.
    private final Set<Long> unmoved = new HashSet<>();

    /// Of the local file. Unmoved parts are read from it, so that the digest covers the bytes that stay.
    private @Nullable OpenContent copy;

    private boolean isLost;
    private boolean isUsable = true;
    private @Nullable Map<Part, Long> places;

    /// Lists the parts of the wanted content.
    @FunctionalInterface
    interface Wanted {
        /// @return at least one part, the first of which begins at `from`
        List<Part> parts(long from) throws IOException;
    }

    /// @param sizeBytes of the wanted content
    OwnParts(OpenContent own, long sizeBytes, Wanted wanted) {
        this.own = own;
        this.sizeBytes = sizeBytes;
        this.wanted = wanted;
    }

    /// @param own the bytes of the part, null if the local file does not contain them
    record Found(int length, @Nullable Bytes own) {}

    static Found absent(long from, long sizeBytes) {
        return new Found((int) Math.min(Part.LENGTH_MAX, sizeBytes - from), null);
    }

    /// Searches for the part that begins at `from`. Must be called for each part in order.
    @Override
    public Found next(long from) {
        try {
            return isUsable ? find(from) : absent(from, sizeBytes);
        } catch (IOException unusable) {
            // The local file is being written, or the peer cannot list the parts: fetch the rest.
            isUsable = false;
            return absent(from, sizeBytes);
        }
    }

    private Found find(long from) throws IOException {
        if (ahead.isEmpty()) {
            ahead.addAll(wanted.parts(from));
        }
        Part part = ahead.removeFirst();
        Bytes bytes = read(part, from + shift, from);
        if (bytes == null && isLost) {
            // Two parts in a row do not match, so bytes were probably inserted or removed: search at all offsets.
            Long place = places().get(part);
            if (place != null) {
                bytes = read(part, place, from);
                shift = place - from;
            }
        }
        isLost = bytes == null;
        if (bytes != null && shift == 0) {
            unmoved.add(from);
        }
        return new Found(part.length(), bytes);
    }

    /// Passes the next part to the receiver. If one of the first parts is unmoved, most others are, too: then the
    /// receiver starts with a copy of the local file, and writes only the differences.
    @Override
    public void write(ByteBuffer part, Receiver receiver) throws IOException {
        if (receiver.received() == 0 && !unmoved.isEmpty() && own.sizeBytes() <= 2 * sizeBytes) {
            unmoved.clear();
            try {
                copy = receiver.beginWith(own);
            } catch (IOException changed) {
                // Every part is written.
            }
        }
        if (unmoved.remove(receiver.received()) && copy != null) {
            receiver.keep(part);
        } else {
            receiver.write(part);
        }
    }

    private @Nullable Bytes read(Part part, long at, long from) throws IOException {
        if (at < 0 || at + part.length() > own.sizeBytes()) {
            return null;
        }
        ByteBuffer target = ByteBuffer.allocate(part.length());
        (at == from && copy != null ? copy : own).read(target, at);
        Bytes bytes = Bytes.wrap(target.array());
        return part.is(bytes) ? bytes : null;
    }

    private Map<Part, Long> places() throws IOException {
        if (places == null) {
            places = new HashMap<>();
            long at = 0;
            for (Part part : Part.cut(own, 0, own.sizeBytes() > SEARCHED_BYTES_MAX ? 0 : own.sizeBytes())) {
                places.putIfAbsent(part, at);
                at += part.length();
            }
        }
        return places;
    }

    @Override
    public void close() {
        own.close();
    }
}

package dev.lockstep.cluster.catalog.records;

import com.google.protobuf.ByteString;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.wire.Messages;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.SequencedMap;

/// Caches the file contents of this node's pending proposals. When this node reads its own proposal back from the
/// log, it reuses the cached contents. Comparing the bytes is cheaper than copying and hashing them again.
/// Thread-safe.
public final class SentContents {
    /// The capacity of the cache, which exceeds the number of proposals that can be in flight.
    private static final int PROPOSALS_MAX = 16;

    private final SequencedMap<OperationId, List<Bytes>> byOperation = new LinkedHashMap<>();

    public synchronized void add(OperationId operation, List<Bytes> contents) {
        byOperation.put(operation, contents);
        if (byOperation.size() > PROPOSALS_MAX) {
            byOperation.pollFirstEntry();
        }
    }

    /// Returns the file contents of a proposal that was read from the log, and removes the proposal from the
    /// cache. `fields` holds the file contents as they were read from the log. Where a cached object has the same
    /// bytes, that object is returned. All other file contents are copied.
    List<Bytes> take(OperationId operation, List<ByteString> fields) {
        List<Bytes> sent = remove(operation);
        List<Bytes> contents = new ArrayList<>(fields.size());
        for (ByteString field : fields) {
            Bytes known = contents.size() < sent.size() ? sent.get(contents.size()) : null;
            contents.add(
                    known != null && field.asReadOnlyByteBuffer().equals(known.buffer())
                            ? known
                            : Messages.copy(field));
        }
        return contents;
    }

    private synchronized List<Bytes> remove(OperationId operation) {
        return Objects.requireNonNullElse(byOperation.remove(operation), List.of());
    }
}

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

/// The contents of this node's undecided proposals. When such a proposal returns from the log, comparing its bytes with
/// these is cheaper than copying and hashing them again. Thread-safe.
public final class SentContents {
    /// More than are ever under way.
    private static final int PROPOSALS_MAX = 16;

    private final SequencedMap<OperationId, List<Bytes>> byOperation = new LinkedHashMap<>();

    public synchronized void add(OperationId operation, List<Bytes> contents) {
        byOperation.put(operation, contents);
        if (byOperation.size() > PROPOSALS_MAX) {
            byOperation.pollFirstEntry();
        }
    }

    /// The bytes of the fields, whether they are known or not.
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

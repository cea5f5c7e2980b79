package dev.lockstep.replication.transfer;

import com.google.protobuf.ByteString;
import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.stream.Stream;
import dev.lockstep.disk.content.ContentCheck;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.disk.index.IndexRecord;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.function.Consumer;

/// Answers a request for a *group* of small contents, which arrives in a call or from [GroupStreams]. The answer omits
/// the contents that this node cannot read. Thread-safe.
final class ContentGroups {
    /// The largest answer on a stream, which has a length before each content.
    static final int ANSWER_BYTES_MAX = PeerContents.TOGETHER_BYTES_MAX + Integer.BYTES * PeerContents.TOGETHER_MAX;

    private static final int REQUEST_BYTES_MAX = 64 * PeerContents.TOGETHER_MAX;

    private final ContentStore store;

    ContentGroups(ContentStore store) {
        this.store = store;
    }

    /// Answers the call [Transfer#TOGETHER].
    Bytes serve(Wire.Has asked) throws IOException {
        Wire.Together.Builder answer = Wire.Together.newBuilder();
        forEach(
                asked,
                content -> Io.succeeds(() -> answer.addContents(Messages.share(content.first(content.sizeBytes())))));
        return Messages.encode(answer.build());
    }

    /// Answers the requests on a stream. Each request and each answer begins with its length.
    ///
    /// @throws IOException when the peer closes the stream or sends invalid data
    void serve(Stream stream) throws IOException {
        try (Arena memory = Arena.ofConfined()) {
            ByteBuffer answer =
                    memory.allocate(Integer.BYTES + ANSWER_BYTES_MAX).asByteBuffer();
            while (true) {
                ByteBuffer request = ByteBuffer.allocate(readLength(stream, REQUEST_BYTES_MAX));
                stream.read(request);
                answer.clear().position(Integer.BYTES);
                forEach(Messages.decode(Wire.Has.parser(), Bytes.wrap(request.array())), one -> add(one, answer));
                stream.write(answer.putInt(0, answer.position() - Integer.BYTES).flip());
            }
        }
    }

    static int readLength(Stream stream, int lengthMax) throws IOException {
        ByteBuffer number = ByteBuffer.allocate(Integer.BYTES);
        stream.read(number);
        return checked(number.getInt(0), lengthMax);
    }

    static int checked(int length, int lengthMax) throws IOException {
        if (length < 0 || length > lengthMax) {
            throw new IOException("a message about a group of files has an invalid length");
        }
        return length;
    }

    private static void add(OpenContent content, ByteBuffer answer) {
        int length = Math.toIntExact(content.sizeBytes());
        if (Io.succeeds(() -> content.read(answer.slice(answer.position() + Integer.BYTES, length), 0))) {
            answer.putInt(length).position(answer.position() + length);
        }
    }

    /// Opens the requested contents one after another, as far as they fit into one answer.
    private void forEach(Wire.Has asked, Consumer<OpenContent> action) throws IOException {
        if (Math.max(asked.getDigestsCount(), asked.getEntriesCount()) > PeerContents.TOGETHER_MAX) {
            throw new IOException("the request lists too many files");
        }
        // Keep the current directory open, because most files of one request are in the same directory.
        try (var _ = store.stay()) {
            Map<Digest, IndexRecord> records = store.inFolder()
                    .recorded(asked.getEntriesList().stream().map(EntryId::new).toList());
            long bytes = 0;
            for (ByteString field : asked.getDigestsList()) {
                Digest digest = new Digest(Messages.copy(field));
                IndexRecord record = records.get(digest);
                OpenContent placed = record == null ? null : store.inFolder().openHeld(record);
                try (OpenContent content = placed == null ? store.open(digest, ContentCheck.STORED_FILES) : placed) {
                    bytes += content == null ? 0 : content.sizeBytes();
                    if (content != null && bytes <= PeerContents.TOGETHER_BYTES_MAX) {
                        action.accept(content);
                    }
                }
            }
        }
    }
}

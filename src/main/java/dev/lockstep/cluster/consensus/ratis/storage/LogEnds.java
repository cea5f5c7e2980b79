package dev.lockstep.cluster.consensus.ratis.storage;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;

/// Records how far each member's log is known to reach. A record consists of the last log index that the member
/// acknowledged to a leader, and the term of that leader. Every member stores the records of all members. A
/// record remains valid, because entries are truncated only in a newer term.
///
/// Thread-safe.
public final class LogEnds {
    private static final String NAME = "log-ends";
    static final TermIndex NONE = TermIndex.valueOf(0, -1);

    private final Path directory;
    private final Map<String, TermIndex> ends = new TreeMap<>();
    /// The bytes that were last written to the file. Only the thread that calls [#store()] uses this field.
    private Bytes stored = Bytes.EMPTY;

    private LogEnds(Path directory) {
        this.directory = directory;
    }

    /// @param directory the storage directory of one Raft group, which does not have to exist yet
    public static LogEnds read(Path directory) throws IOException {
        LogEnds ends = new LogEnds(directory);
        Path file = directory.resolve(NAME);
        if (Files.exists(file)) {
            ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
            // A power loss may leave the file incomplete. An incomplete file is ignored, because the other
            // members have the same records.
            if (bytes.remaining() > Integer.BYTES && bytes.getInt() == checksum(bytes.slice())) {
                ends.learn(Bytes.copyOf(bytes));
            }
        }
        return ends;
    }

    static int checksum(ByteBuffer bytes) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes);
        return (int) checksum.getValue();
    }

    /// @return the recorded end of the member's log, with index -1 if nothing is known
    public synchronized TermIndex of(RaftPeerId member) {
        return ends.getOrDefault(member.toString(), NONE);
    }

    /// @param end the end of the member's log, with the term of the leader that reported it. The value is ignored
    ///     if a later end is already known. It is also ignored if the index is -1, which means that the leader
    ///     does not know the end yet
    public synchronized void learn(RaftPeerId member, TermIndex end) {
        if (end.getIndex() >= 0 && end.compareTo(of(member)) > 0) {
            ends.put(member.toString(), end);
        }
    }

    /// @param told the records of another member, as produced by [#encode()]
    public void learn(Bytes told) {
        for (Wire.LogEnds.End end : Messages.decode(Wire.LogEnds.parser(), told).getEndsList()) {
            learn(RaftPeerId.valueOf(end.getPeer()), TermIndex.valueOf(end.getTerm(), end.getIndex()));
        }
    }

    public synchronized void keepOnly(Set<RaftPeerId> members) {
        ends.keySet().removeIf(member -> !members.contains(RaftPeerId.valueOf(member)));
    }

    public synchronized Bytes encode() {
        Wire.LogEnds.Builder message = Wire.LogEnds.newBuilder();
        ends.forEach((member, end) -> message.addEnds(Wire.LogEnds.End.newBuilder()
                .setPeer(member)
                .setTerm(end.getTerm())
                .setIndex(end.getIndex())));
        return Messages.encode(message.build());
    }

    /// Writes the records to disk, without an fsync, if they have changed.
    ///
    /// @return whether the records had changed
    public boolean store() throws IOException {
        Bytes now = encode();
        if (now.equals(stored)) {
            return false;
        }
        ByteBuffer checked = ByteBuffer.allocate(Integer.BYTES + now.size())
                .putInt(checksum(now.buffer()))
                .put(now.buffer());
        new DurableFiles().writeWithoutSync(directory.resolve(NAME), Bytes.wrap(checked.array()));
        stored = now;
        return true;
    }
}

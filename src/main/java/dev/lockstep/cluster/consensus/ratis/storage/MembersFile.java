package dev.lockstep.cluster.consensus.ratis.storage;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.LostStore;
import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.ratis.snapshot.SnapshotWriter;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/// The members that this store last received, with a checksum. Ratis keeps its own list without one, and the next
/// leader would spread a damaged name or address to all nodes.
///
/// @param directory of one group
public record MembersFile(Path directory) {
    private static final String NAME = "members";
    private static final String CONFIGURATION = "raft-meta.conf";

    public static MembersFile of(RaftServer.Division division) {
        return new MembersFile(
                division.getRaftStorage().getStorageDir().getRoot().toPath());
    }

    /// Whether the list that Ratis has stored is the one of that log index.
    public boolean isStored(long logIndex) throws IOException {
        return Files.exists(file())
                && LogEntryProto.parseFrom(Files.readAllBytes(file())).getIndex() == logIndex;
    }

    /// Stores the committed members; durable on return. Ratis has already written its own file.
    public void keep(long logIndex, RaftConfigurationProto members) throws IOException {
        String text = logIndex + "\n" + text(members);
        write(directory.resolve(NAME), (checksum(text) + "\n" + text).getBytes(StandardCharsets.UTF_8));
    }

    private static void write(Path file, byte[] bytes) throws IOException {
        DurableFiles files = new DurableFiles();
        Path staged = file.resolveSibling(file.getFileName() + ".tmp");
        files.overwrite(staged, Bytes.wrap(bytes));
        files.place(staged, file);
    }

    /// Makes one store the only member, from the end of its log on. The log must not be in use; durable on
    /// return.
    ///
    /// @return the previous members
    public List<Member> keepOnly(Member survivor) throws IOException {
        List<Member> before = known();
        long next = lastIndex() + 1;
        RaftConfigurationProto only = RaftConfigurationProto.newBuilder()
                .addPeers(RaftMembers.peer(survivor).getRaftPeerProto())
                .build();
        replace(next, only);
        keep(next, only);
        return before.stream()
                .filter(member -> !member.store().equals(survivor.store()))
                .toList();
    }

    /// Completes a promotion to voter that was under way when this node stopped. Until a leader calls, Ratis
    /// 3.3.0 does not vote if the node was no voter before the change. If its vote is needed to elect a leader,
    /// none is ever elected. The log must not be in use; durable on return.
    public void endInterruptedPromotion(Member self) throws IOException {
        ByteString id = RaftMembers.peerId(self).toByteString();
        RaftConfigurationProto newest = kept();
        if (isIn(newest.getPeersList(), id) && newest.getOldPeersCount() == 0) {
            return;
        }
        for (OpenSegment segment : OpenSegment.in(directory.resolve("current"))) {
            LogEntryProto logged = segment.lastMembers();
            newest = logged == null ? newest : logged.getConfigurationEntry();
        }
        if (newest.getOldPeersCount() > 0 && isIn(newest.getPeersList(), id) && !isIn(newest.getOldPeersList(), id)) {
            replace(
                    lastIndex() + 1,
                    RaftConfigurationProto.newBuilder()
                            .addAllPeers(newest.getPeersList())
                            .addAllListeners(newest.getListenersList())
                            .build());
        }
    }

    private static boolean isIn(List<RaftPeerProto> peers, ByteString id) {
        return peers.stream().anyMatch(peer -> peer.getId().equals(id));
    }

    /// Replaces the list of members that Ratis has stored, from one log index on.
    private void replace(long logIndex, RaftConfigurationProto members) throws IOException {
        write(
                file(),
                LogEntryProto.newBuilder()
                        .setIndex(logIndex)
                        .setConfigurationEntry(members)
                        .build()
                        .toByteArray());
    }

    /// The members that Ratis has stored; empty if it has stored none.
    private RaftConfigurationProto kept() throws IOException {
        return Files.exists(file())
                ? LogEntryProto.parseFrom(Files.readAllBytes(file())).getConfigurationEntry()
                : RaftConfigurationProto.getDefaultInstance();
    }

    private Path file() {
        return directory.resolve("current").resolve(CONFIGURATION);
    }

    /// The last index of the log and its snapshots, which must not be in use; -1 if there is none. The leader may have
    /// sent a snapshot just before the process ended.
    public long lastIndex() throws IOException {
        Path current = directory.resolve("current");
        long lastIndex =
                Math.max(ReplayedSegments.lastIndex(current), SnapshotWriter.lastIndex(directory.resolve("sm")));
        for (OpenSegment segment : OpenSegment.in(current)) {
            lastIndex = Math.max(lastIndex, segment.lastIndex());
        }
        return lastIndex;
    }

    /// All members that Ratis has stored, with and without a vote.
    public List<Member> known() throws IOException {
        RaftConfigurationProto kept = kept();
        return Stream.of(kept.getPeersList(), kept.getListenersList(), kept.getOldPeersList())
                .flatMap(List::stream)
                .map(peer -> RaftMembers.member(ProtoUtils.toRaftPeer(peer)))
                .distinct()
                .toList();
    }

    /// @throws IOException with instructions for the administrator, if the list that Ratis has stored is damaged
    public void requireWhole(String node) throws IOException {
        Path file = file();
        if (!Files.exists(file)) {
            return;
        }
        IOException damaged = new LostStore("the file " + file + " is damaged: this store does not know the members any"
                + " more; on a living node: lockstep members replace " + node);
        LogEntryProto found;
        try {
            found = LogEntryProto.parseFrom(Files.readAllBytes(file));
        } catch (InvalidProtocolBufferException malformed) {
            throw damaged;
        }
        Kept own = own();
        // Ratis writes its file first, so that file may be newer by one change.
        boolean isDamaged = own != null
                && own.logIndex() >= found.getIndex()
                && !own.members().equals(text(found.getConfigurationEntry()));
        if (isDamaged) {
            throw damaged;
        }
    }

    private record Kept(long logIndex, String members) {}

    /// @return null if there is no file or its checksum is wrong
    private @Nullable Kept own() throws IOException {
        Path file = directory.resolve(NAME);
        if (!Files.exists(file)) {
            return null;
        }
        String whole = new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        String[] parts = whole.split("\n", 3);
        boolean isWhole = parts.length == 3 && parts[0].equals(checksum(parts[1] + "\n" + parts[2]));
        return isWhole ? new Kept(Long.parseLong(parts[1]), parts[2]) : null;
    }

    private static String text(RaftConfigurationProto members) {
        TreeSet<String> lines = new TreeSet<>();
        for (var list : List.of(
                members.getPeersList(),
                members.getListenersList(),
                members.getOldPeersList(),
                members.getOldListenersList())) {
            list.forEach(peer -> lines.add(peer.getId().toStringUtf8() + " " + peer.getAddress()));
        }
        return String.join("\n", lines);
    }

    private static String checksum(String text) {
        CRC32C checksum = new CRC32C();
        checksum.update(text.getBytes(StandardCharsets.UTF_8));
        return Long.toHexString(checksum.getValue());
    }
}

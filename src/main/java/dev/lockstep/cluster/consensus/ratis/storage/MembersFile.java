package dev.lockstep.cluster.consensus.ratis.storage;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.LostStore;
import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/// A checksummed copy of the member list that this node last received. Ratis stores its own list without a
/// checksum, so the next leader could spread a corrupted name or address to all nodes.
public final class MembersFile {
    private static final String NAME = "members";
    private static final String CONFIGURATION = "raft-meta.conf";

    private final Path directory;

    /// @param directory the storage directory of one Raft group
    public MembersFile(Path directory) {
        this.directory = directory;
    }

    public static MembersFile of(RaftServer.Division division) {
        return new MembersFile(
                division.getRaftStorage().getStorageDir().getRoot().toPath());
    }

    /// Returns whether Ratis has stored the member list from the log entry at `logIndex`.
    public boolean isStored(long logIndex) throws IOException {
        return Files.exists(file())
                && LogEntryProto.parseFrom(Files.readAllBytes(file())).getIndex() == logIndex;
    }

    /// Durably stores the committed member list. Ratis has already written its own file at this point.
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

    /// Makes `survivor` the only member. The new member list takes effect at the index after the last log entry.
    /// The log must not be in use. The change is durable on return.
    ///
    /// @return the other members that were in the list before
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

    /// Completes a promotion to voter that was in progress when this node stopped. Otherwise, Ratis 3.3 would
    /// not let the node vote until a leader contacts the node. If the node's vote is needed to elect a leader, no
    /// leader would ever be elected. The log must not be in use. The change is durable on return.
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

    /// Replaces the member list that Ratis has stored, with effect from `logIndex`.
    private void replace(long logIndex, RaftConfigurationProto members) throws IOException {
        write(
                file(),
                LogEntryProto.newBuilder()
                        .setIndex(logIndex)
                        .setConfigurationEntry(members)
                        .build()
                        .toByteArray());
    }

    /// Returns the member list that Ratis has stored, or an empty list if it has stored none.
    private RaftConfigurationProto kept() throws IOException {
        return Files.exists(file())
                ? LogEntryProto.parseFrom(Files.readAllBytes(file())).getConfigurationEntry()
                : RaftConfigurationProto.getDefaultInstance();
    }

    private Path file() {
        return directory.resolve("current").resolve(CONFIGURATION);
    }

    /// Returns the last index in the log or in its snapshots, or -1 if there is none. The log must not be in use.
    /// Snapshots are included because the leader may have sent one just before the process exited.
    public long lastIndex() throws IOException {
        Path current = directory.resolve("current");
        long snapshotIndex = ReplayedSegments.snapshotIndex(directory);
        long lastIndex = Math.max(ReplayedSegments.lastIndex(current), snapshotIndex);
        for (OpenSegment segment : OpenSegment.in(current)) {
            lastIndex = Math.max(lastIndex, segment.lastIndex());
        }
        return lastIndex;
    }

    /// Returns all members that Ratis has stored, both voters and learners.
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
        IOException damaged = new LostStore("the file " + file + " is damaged: this node has lost its member list; run"
                + " this on a healthy server: lockstep members replace " + node);
        LogEntryProto found;
        try {
            found = LogEntryProto.parseFrom(Files.readAllBytes(file));
        } catch (InvalidProtocolBufferException malformed) {
            throw damaged;
        }
        Kept own = own();
        // Ratis writes its file before this copy is written, so the Ratis file may be one change ahead.
        boolean isDamaged = own != null
                && own.logIndex() >= found.getIndex()
                && !own.members().equals(text(found.getConfigurationEntry()));
        if (isDamaged) {
            throw damaged;
        }
    }

    private record Kept(long logIndex, String members) {}

    /// @return the checksummed copy, or null if the file does not exist or its checksum is wrong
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
        return Integer.toHexString(LogEnds.checksum(Bytes.utf8(text).buffer()));
    }
}

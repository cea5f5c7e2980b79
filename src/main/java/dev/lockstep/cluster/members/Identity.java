package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.consensus.MemberList;
import dev.lockstep.disk.state.CheckedFile;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.NodeHome;
import dev.lockstep.disk.state.StartRefused;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;

/// The identity of a node's state directory (its *store*). The identity names the node, its cluster, and the
/// members that founded the cluster.
///
/// @param members the founding members. For a node that joined later, these are the other members at the time of
///     joining
/// @param replacements the number of earlier state directories that this node has lost
public record Identity(UUID cluster, Member self, List<Member> members, int replacements) {
    public static final String FILE = "identity";

    private static final String REPLACEMENTS = "replacements ";

    public Identity {
        members = List.copyOf(members);
    }

    public boolean isJoiner() {
        return !members.contains(self);
    }

    /// Returns the incarnation number, which distinguishes this start of the node from all its other starts. The
    /// number keeps increasing even after the node has lost its state directory. This is necessary because the
    /// cluster still remembers the node's proposals from before the loss.
    ///
    /// @param start the sequence number of this start, beginning at 1
    public long incarnation(long start) {
        return ((long) replacements << Integer.SIZE) + start;
    }

    /// Encodes the founding record: one line for the cluster, then one for each member.
    static String encode(UUID cluster, List<Member> members) {
        return "cluster " + cluster + "\n"
                + members.stream().map(Identity::line).collect(Collectors.joining());
    }

    static String line(Member member) {
        return "member " + member.node() + " " + member.store() + " " + member.address() + "\n";
    }

    /// Returns the rest of the first line that begins with `key`.
    static Optional<String> value(String record, String key) {
        return record.lines()
                .filter(line -> line.startsWith(key))
                .findFirst()
                .map(line -> line.substring(key.length()));
    }

    /// @throws IOException if the text is not a founding record
    static UUID cluster(String record) throws IOException {
        String text = value(record, "cluster ")
                .orElseThrow(
                        () -> new IOException("the identity file or founding record does not contain a cluster id"));
        try {
            return UUID.fromString(text);
        } catch (IllegalArgumentException malformed) {
            throw new IOException("malformed cluster id: " + text, malformed);
        }
    }

    static List<Member> members(String record) throws IOException {
        List<Member> members = new ArrayList<>();
        for (String line : record.lines().toList()) {
            String[] words = line.split(" ");
            if (words[0].equals("member") && words.length == 4) {
                try {
                    members.add(new Member(new NodeId(words[1]), new StoreId(words[2]), Address.parse(words[3])));
                } catch (IllegalArgumentException malformed) {
                    throw new IOException("malformed member record: " + line, malformed);
                }
            }
        }
        return members;
    }

    void write(DurableFiles files, Path state) throws IOException {
        String text = encode(cluster, members) + "self" + line(self).substring("member".length()) + REPLACEMENTS
                + replacements + "\n";
        CheckedFile.write(files, state, FILE, text);
    }

    /// Checks that the state directory contains an identity file. Call this method before anything is created on
    /// disk, because the path may be misspelt, or the disk may not be mounted yet.
    ///
    /// @throws StartRefused if the state directory contains no identity
    public static void require(NodeHome home) throws IOException, StartRefused {
        if (CheckedFile.read(home.state(), FILE).isEmpty()) {
            throw StartRefused.forNow(
                    home.node() + " belongs to no cluster yet, according to the state directory " + home.state()
                            + ". If that directory is on a separate disk, mount the disk. If the path is wrong,"
                            + " correct --state or --folder. If this is a new node, create a cluster with `lockstep"
                            + " init`, or run `lockstep invite` on a member to get the command for joining");
        }
    }

    /// @throws StartRefused if this identity belongs to a different node than the one in `home`
    public void requireOf(NodeHome home) throws StartRefused {
        if (!self.node().equals(home.node())) {
            throw new StartRefused("the state directory " + home.state() + " belongs to " + self.node() + ", not to "
                    + home.node() + ": correct --id or --state");
        }
    }

    /// Returns whether a current or former member of this cluster created the invitation, as far as this node
    /// knows.
    public boolean isInvitedBy(Invitation invitation, Path state) throws IOException {
        return MemberList.has(members, invitation.member())
                || MemberAddresses.open(new DurableFiles(), state)
                        .book()
                        .address(invitation.member())
                        .isPresent();
    }

    /// @return empty if the state directory does not belong to a cluster member
    public static Optional<Identity> read(Path state) throws IOException {
        Optional<String> text = CheckedFile.read(state, FILE);
        if (text.isEmpty()) {
            return Optional.empty();
        }
        String record = text.get();
        List<Member> self = members("member " + value(record, "self ").orElse(""));
        if (self.size() != 1) {
            throw new IOException("the file " + state.resolve(FILE) + " does not contain the identity of this node");
        }
        int replacements = Integer.parseInt(value(record, REPLACEMENTS).orElse("0"));
        return Optional.of(new Identity(cluster(record), self.getFirst(), members(record), replacements));
    }
}

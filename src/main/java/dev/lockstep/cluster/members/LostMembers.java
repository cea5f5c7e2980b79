package dev.lockstep.cluster.members;

import dev.lockstep.base.failure.Causes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.consensus.ratis.RatisConsensus;
import dev.lockstep.disk.state.CheckedFile;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.Machine;
import dev.lockstep.disk.state.NodeHome;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.disk.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Recovers from the permanent loss of a majority of the voters. One surviving node becomes the only member and
/// keeps all its data. Commits that only the lost members had are lost. A lost member that reappears must not use
/// its old log. The ids of the lost members' state directories are therefore saved in a file. Once the surviving
/// node is running, it bans these ids through the log.
public final class LostMembers {
    private static final String FILE = "lost-members";
    private static final Logger log = LoggerFactory.getLogger(LostMembers.class);

    private final Path state;
    private final List<Member> members;
    private final OptionalLong recovery;

    private LostMembers(Path state, List<Member> members) {
        this.state = state;
        this.members = List.copyOf(members);
        this.recovery = members.isEmpty() ? OptionalLong.empty() : OptionalLong.of(RecoveryId.at(Instant.now()));
    }

    /// The result of a recovery.
    ///
    /// @param lost the other members, which are considered lost from now on
    /// @param wasReader whether the surviving node had no vote, so that no commit has ever waited for it
    public record Recovered(List<Member> lost, boolean wasReader) {}

    /// Makes a stopped node the only member of its cluster. A reader becomes a server.
    ///
    /// @throws StartRefused if the node is running, is a witness, or has never been a member
    public static Recovered giveUp(NodeHome home) throws IOException, StartRefused {
        Identity.require(home);
        JoinTerms terms = JoinTerms.read(home.state());
        if (terms.isWitness()) {
            throw new StartRefused(terms.refusal(home.node()).orElseThrow());
        }
        DurableFiles files = new DurableFiles();
        try (StateDirectory directory = StateDirectory.open(home, Machine.real(), files)) {
            Identity identity = Identity.read(home.state()).orElseThrow();
            boolean isReader = terms.duty().isReader();
            if (isReader && !RatisConsensus.hasMemberList(directory.part("raft"), identity.cluster())) {
                throw new StartRefused(home.node() + " has never received the log of its cluster, so it has nothing"
                        + " to recover: run this command on a member that has the files");
            }
            List<Member> lost = RatisConsensus.keepOnly(directory.part("raft"), identity.cluster(), identity.self());
            CheckedFile.write(
                    files, home.state(), FILE, lost.stream().map(Identity::line).collect(Collectors.joining()));
            if (isReader) {
                JoinTerms.USUAL.write(home);
            }
            return new Recovered(lost, isReader);
        }
    }

    static LostMembers read(Path state) throws IOException {
        return new LostMembers(
                state, Identity.members(CheckedFile.read(state, FILE).orElse("")));
    }

    /// Returns the id of the recovery that preceded this start of the node, if there was one.
    OptionalLong recovery() {
        return recovery;
    }

    Set<StoreId> of(NodeId node) {
        return members.stream()
                .filter(member -> member.node().equals(node))
                .map(Member::store)
                .collect(Collectors.toSet());
    }

    /// Records the lost members in the log on a background thread, and then deletes the file that lists them.
    void enter(Members cluster) {
        if (members.isEmpty()) {
            return;
        }
        Thread.ofVirtual().name("lost-members").start(() -> {
            try {
                for (Member lost : members) {
                    cluster.decide(new Command.PermitReplacement(lost.node(), lost.store()));
                }
                cluster.decide(new Command.NoteRecovery(recovery.orElseThrow()));
                Files.deleteIfExists(state.resolve(FILE));
            } catch (IOException notNow) {
                log.atWarn()
                        .addKeyValue("cause", Causes.message(notNow))
                        .log("lost members could not be recorded in the log; will retry at the next start");
            } catch (InterruptedException stopping) {
                Thread.currentThread().interrupt();
            }
        });
    }
}

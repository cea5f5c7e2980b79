package dev.lockstep.cluster.members.survey;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.disk.state.CheckedFile;
import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/// The leader that an administrator has chosen. The members pass the newest choice to each other in the calls
/// that they exchange periodically. Each member stores the choice in its state directory. Thread-safe.
final class PreferredLeader {
    private static final String FILE = "leader";

    private final DurableFiles files;
    private final Path state;
    private volatile Wire.LeaderWish wish = Wire.LeaderWish.getDefaultInstance();

    PreferredLeader(DurableFiles files, Path state) throws IOException {
        this.files = files;
        this.state = state;
        Optional<String> kept = CheckedFile.read(state, FILE);
        if (kept.isPresent()) {
            String[] words = kept.get().strip().split(" ");
            wish = Wire.LeaderWish.newBuilder()
                    .setVersion(Long.parseLong(words[0]))
                    .setLastTerm(Long.parseLong(words[1]))
                    .setNode(words.length > 2 ? words[2] : "")
                    .build();
        }
    }

    Wire.LeaderWish wish() {
        return wish;
    }

    /// @return the chosen leader for this term, or empty if the cluster may choose its leader freely
    Optional<NodeId> in(long term) {
        Wire.LeaderWish now = wish;
        boolean holds = !now.getNode().isEmpty() && (now.getLastTerm() == 0 || term <= now.getLastTerm());
        return holds ? Optional.of(new NodeId(now.getNode())) : Optional.empty();
    }

    /// @param lastTerm the last term in which the choice applies, or 0 if it applies indefinitely
    void choose(Optional<NodeId> node, long lastTerm, long nowMillis) throws IOException {
        take(Wire.LeaderWish.newBuilder()
                .setVersion(Math.max(wish.getVersion() + 1, nowMillis))
                .setNode(node.map(NodeId::value).orElse(""))
                .setLastTerm(lastTerm)
                .build());
    }

    /// Stores the given choice of a leader, unless the stored choice is at least as new.
    synchronized void take(Wire.LeaderWish other) throws IOException {
        if (other.getVersion() > wish.getVersion()) {
            CheckedFile.write(
                    files, state, FILE, other.getVersion() + " " + other.getLastTerm() + " " + other.getNode() + "\n");
            wish = other;
        }
    }
}

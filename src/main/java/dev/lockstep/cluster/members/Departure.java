package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.consensus.MemberList;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/// Decides whether a voter can leave without taking away the majority, or the last copy of a content. Pure.
///
/// A [RemovalRun] asks the servers that stay to count and copy contents as if the voter had left (`Redundancy`).
/// Without `--force` it refuses if no majority of the remaining voters answers, if only the voter holds a content, or
/// if the count is incomplete. Readers leave unchecked.
///
/// @param logIndex  the commit index when the removal was ordered
/// @param answering the voters that answer
/// @param holdings  of the servers that stay and answer; those of older builds are missing
public record Departure(
        MemberList members, Member leaving, long logIndex, Set<NodeId> answering, Map<NodeId, Holdings> holdings) {

    public Departure {
        answering = Set.copyOf(answering);
        holdings = Map.copyOf(holdings);
    }

    /// Asks the other members. Calls block.
    public interface Survey {
        Set<NodeId> answering(List<NodeId> voters);

        /// Also lets the server copy the contents that would have too few holders.
        ///
        /// @return empty if the server is of a build that does not count
        Optional<Holdings> without(NodeId leaving, NodeId server) throws InterruptedException;
    }

    /// The contents that a server lacks, counted as if the voter had left.
    ///
    /// @param logIndex the count covers the commits up to here
    /// @param few      contents with too few holders
    /// @param last     contents of which the voter has, or may have, the last copy
    /// @param lastFiles some of their files
    public record Holdings(long logIndex, long few, long last, List<String> lastFiles) {
        public static final Holdings UNKNOWN = new Holdings(-1, 0, 0, List.of());

        public Holdings {
            lastFiles = List.copyOf(lastFiles);
        }
    }

    /// Asks the members once.
    public static Departure survey(MemberList members, Member leaving, long logIndex, Survey survey)
            throws InterruptedException {
        Set<NodeId> answering =
                survey.answering(members.voters().stream().map(Member::node).toList());
        Map<NodeId, Holdings> holdings = new TreeMap<>();
        for (Member server : members.servers()) {
            if (!server.equals(leaving) && answering.contains(server.node())) {
                survey.without(leaving.node(), server.node()).ifPresent(one -> holdings.put(server.node(), one));
            }
        }
        return new Departure(members, leaving, logIndex, answering, holdings);
    }

    /// Whether the servers are still counting or copying, so that waiting helps.
    public boolean isPreparing() {
        return majority().isEmpty()
                && (!isCounted() || holdings.values().stream().anyMatch(one -> one.few() > 0));
    }

    /// Whether [#losses] can name all files.
    public boolean isCounted() {
        return uncounted().isEmpty();
    }

    /// The losses if the voter leaves now, each as a clause for people; none if it can leave.
    public List<String> losses() {
        List<String> losses = new ArrayList<>(majority().stream().toList());
        holdings.values().stream()
                .filter(one -> one.last() > 0)
                .max(Comparator.comparingLong(Holdings::last)
                        .thenComparing(one -> one.lastFiles().toString()))
                .map(this::lastCopies)
                .ifPresent(losses::add);
        if (losses.isEmpty() && !isCounted()) {
            losses.add(
                    String.join(", ", uncounted()) + " cannot say yet which files only " + leaving.node() + " holds");
        }
        return losses;
    }

    public boolean isAnswering() {
        return answering.contains(leaving.node());
    }

    private Optional<String> majority() {
        List<NodeId> staying = members.voters().stream()
                .filter(one -> !one.equals(leaving))
                .map(Member::node)
                .toList();
        List<String> silent = staying.stream()
                .filter(one -> !answering.contains(one))
                .map(NodeId::value)
                .toList();
        return staying.size() - silent.size() > staying.size() / 2
                ? Optional.empty()
                : Optional.of("no change can be agreed until " + String.join(" or ", silent) + " answers again");
    }

    private List<String> uncounted() {
        return holdings.entrySet().stream()
                .filter(one -> one.getValue().logIndex() < logIndex)
                .map(one -> one.getKey().value())
                .sorted()
                .toList();
    }

    private String lastCopies(Holdings most) {
        long more = most.last() - most.lastFiles().size();
        return "no other server that answers holds " + String.join(", ", most.lastFiles())
                + (more > 0 ? " and " + more + " more" : "");
    }
}

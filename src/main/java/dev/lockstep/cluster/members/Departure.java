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

/// Decides whether a voter can leave the cluster safely. The cluster must keep its quorum, and at least one copy
/// of every file's content. The decision has no side effects.
///
/// A [RemovalRun] asks the remaining servers to count the copies of each file's content as if the voter had
/// already left, and to make the missing copies (see `Redundancy`). Without `--force`, the removal is refused if
/// no majority of the remaining voters responds, if the leaving voter has the only copy of a file's content, or
/// if the servers have not finished counting. Readers are removed without this check.
///
/// @param logIndex the commit index at the time the removal was requested
/// @param answering the voters that respond
/// @param holdings what each remaining server has reported about missing copies. A server is omitted if it does
///     not respond
public record Departure(
        MemberList members, Member leaving, long logIndex, Set<NodeId> answering, Map<NodeId, Holdings> holdings) {
    public Departure {
        answering = Set.copyOf(answering);
        holdings = Map.copyOf(holdings);
    }

    /// Queries the other members, to find out whether a voter can leave the cluster safely. The methods block.
    public interface Survey {
        Set<NodeId> answering(List<NodeId> voters);

        /// Asks `server` which file contents would lack copies after the node `leaving` has left. The request
        /// also makes the server copy those contents.
        ///
        /// @return [Holdings#UNKNOWN] if the server does not answer
        Holdings without(NodeId leaving, NodeId server) throws InterruptedException;
    }

    /// One server's count of the file contents that would lack copies after the voter has left.
    ///
    /// @param logIndex the last log index that the count covers
    /// @param few the number of file contents that would have too few copies
    /// @param last the number of file contents that may exist only on the leaving voter
    /// @param lastFiles the names of some of the files that are counted in `last`
    public record Holdings(long logIndex, long few, long last, List<String> lastFiles) {
        public static final Holdings UNKNOWN = new Holdings(-1, 0, 0, List.of());

        public Holdings {
            lastFiles = List.copyOf(lastFiles);
        }
    }

    /// Queries the members once, and returns their answers.
    public static Departure survey(MemberList members, Member leaving, long logIndex, Survey survey)
            throws InterruptedException {
        Set<NodeId> answering =
                survey.answering(members.voters().stream().map(Member::node).toList());
        Map<NodeId, Holdings> holdings = new TreeMap<>();
        for (Member server : members.servers()) {
            if (!server.equals(leaving) && answering.contains(server.node())) {
                holdings.put(server.node(), survey.without(leaving.node(), server.node()));
            }
        }
        return new Departure(members, leaving, logIndex, answering, holdings);
    }

    /// Returns whether the remaining servers are still counting copies of file contents, or are still making
    /// missing copies. If so, the removal should wait.
    public boolean isPreparing() {
        return majority().isEmpty()
                && (!isCounted() || holdings.values().stream().anyMatch(one -> one.few() > 0));
    }

    /// Returns whether all servers have finished counting the copies of file contents, so that [#losses] covers
    /// all files.
    public boolean isCounted() {
        return uncounted().isEmpty();
    }

    /// Describes what would be lost if the voter left now, with one human-readable clause for each loss. The list
    /// is empty if the voter can leave safely.
    public List<String> losses() {
        List<String> losses = new ArrayList<>(majority().stream().toList());
        holdings.values().stream()
                .filter(one -> one.last() > 0)
                .max(Comparator.comparingLong(Holdings::last)
                        .thenComparing(one -> one.lastFiles().toString()))
                .map(this::lastCopies)
                .ifPresent(losses::add);
        if (losses.isEmpty() && !isCounted()) {
            losses.add(String.join(", ", uncounted()) + " cannot report yet which files are stored only on "
                    + leaving.node());
        }
        return losses;
    }

    /// Returns why the remaining servers cannot do without the voter yet, as a human-readable clause. This test
    /// is stricter than [#losses]: every file content must be on a majority of the remaining servers.
    public Optional<String> shortcoming() {
        if (!losses().isEmpty()) {
            return Optional.of("without it, " + String.join("; ", losses()));
        }
        return Optional.of("the other servers are still copying its files").filter(_ -> isPreparing());
    }

    /// Returns the other voters.
    public List<Member> staying() {
        return members.voters().stream()
                .filter(one -> !one.store().equals(leaving.store()))
                .toList();
    }

    public boolean isAnswering() {
        return answering.contains(leaving.node());
    }

    private Optional<String> majority() {
        List<NodeId> staying = staying().stream().map(Member::node).toList();
        List<String> unreachable = staying.stream()
                .filter(one -> !answering.contains(one))
                .map(NodeId::value)
                .toList();
        return staying.size() - unreachable.size() > staying.size() / 2
                ? Optional.empty()
                : Optional.of(
                        "no change can be committed until " + String.join(" or ", unreachable) + " answers again");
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
        return "no other reachable server has a copy of " + String.join(", ", most.lastFiles())
                + (more > 0 ? " and " + more + " more" : "");
    }
}

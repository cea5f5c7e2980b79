package dev.lockstep.cluster.link;

import dev.lockstep.base.model.NodeId;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.stream.Stream;

/// Decides which server should be the leader. A commit takes as long as the leader needs to get answers from a
/// majority of the voters. This round-trip time is called a server's *reach*. Only one thread may use this class.
///
/// Raft elects any up-to-date voter after 0.5 to 1 s without a heartbeat. The election starts later on
/// high-latency links (see `AdaptiveElectionTimeout`), and sooner if a call finds that the leader's process has
/// exited (see `EarlyElection`). Every 5 s, the leader's `LinkSurvey` consults this class. This class prefers the
/// server that an administrator has chosen. Without such a choice, it prefers a server for which `2 * reach + 5
/// ms` is less than the leader's reach. A server that is preferred in three consecutive rounds gets the
/// leadership. The leadership is never transferred to a witness or a reader.
public final class LeaderChoice {
    /// The number of consecutive rounds in which a server must be the best choice before it gets the leadership.
    /// A leadership transfer briefly delays all commits, so a single unusual measurement must not cause a
    /// transfer.
    static final int ROUNDS = 3;

    private Optional<NodeId> favourite = Optional.empty();
    private int rounds;

    /// Returns this node's *reach*, which is the time that the node needs to get answers from a majority of the
    /// voters.
    ///
    /// @param voters the total number of voters
    /// @param roundTrips the round-trip times to the other voters that respond
    /// @return empty if the responding voters and this node do not form a majority
    public static Optional<Duration> reach(int voters, Collection<Duration> roundTrips) {
        return Stream.concat(Stream.of(Duration.ZERO), roundTrips.stream().sorted())
                .skip(voters / 2)
                .findFirst();
    }

    /// Decides whether to transfer the leadership. The leader calls this method in each round.
    ///
    /// @param reaches for each server, the round-trip time to a majority of the voters. The map contains the
    ///     servers that respond and are up to date, including the leader
    /// @param wanted the leader that an administrator has chosen
    /// @return the server that should become the leader, or empty to keep the current leader
    public Optional<NodeId> next(NodeId leader, NavigableMap<NodeId, Duration> reaches, Optional<NodeId> wanted) {
        Optional<NodeId> best = wanted.filter(one -> one.equals(leader) || reaches.containsKey(one))
                .or(() -> nearer(leader, reaches))
                .filter(one -> !one.equals(leader));
        rounds = best.equals(favourite) ? rounds + 1 : 1;
        favourite = best;
        return rounds % ROUNDS == 0 ? best : Optional.empty();
    }

    /// Returns a server whose round-trip time to a majority is clearly shorter than the leader's. If several
    /// servers qualify, the first in alphabetical order is chosen, so that the leadership does not alternate
    /// between equally close servers.
    private static Optional<NodeId> nearer(NodeId leader, NavigableMap<NodeId, Duration> reaches) {
        Duration own = reaches.getOrDefault(leader, Duration.ZERO);
        return reaches.entrySet().stream()
                .filter(one ->
                        one.getValue().multipliedBy(2).plus(NetworkLinks.NEAR).compareTo(own) < 0)
                .map(Map.Entry::getKey)
                .findFirst();
    }
}

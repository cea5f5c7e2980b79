package dev.lockstep.cluster.link;

import dev.lockstep.base.model.NodeId;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.stream.Stream;

/// Decides which server should be the leader. A commit takes one round trip from the leader to the farthest
/// member of its nearest majority. This time is called the leader's *reach*. Only one thread may use this class.
///
/// Raft elects any up-to-date voter after 0.5 to 1 s without a heartbeat. The election starts later on
/// high-latency links (see `AdaptiveElectionTimeout`), and sooner if a call finds that the leader's process has exited
/// (see `EarlyElection`). Every 5 s, the leader's `LinkSurvey` consults this class. It prefers the server that an
/// administrator has chosen. Otherwise it prefers a server whose doubled reach is more than 5 ms below the reach
/// of the leader. A server that is preferred in three consecutive rounds gets the leadership. A witness or a
/// reader never gets it.
public final class LeaderChoice {
    /// The number of consecutive rounds that a server has to win. A change of leader briefly delays all changes,
    /// so a single outlier must not cause it.
    static final int ROUNDS = 3;

    private Optional<NodeId> favourite = Optional.empty();
    private int rounds;

    /// Returns the round-trip time to the farthest member of the nearest majority.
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
    /// @param reaches the reach of each server that responds and is up to date, including the leader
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

    /// Returns a server whose reach is clearly shorter than the leader's. The first such server by name wins, so
    /// that the leadership does not alternate between equally close servers.
    private static Optional<NodeId> nearer(NodeId leader, NavigableMap<NodeId, Duration> reaches) {
        Duration own = reaches.getOrDefault(leader, Duration.ZERO);
        return reaches.entrySet().stream()
                .filter(one ->
                        one.getValue().multipliedBy(2).plus(NetworkLinks.NEAR).compareTo(own) < 0)
                .map(Map.Entry::getKey)
                .findFirst();
    }
}

package dev.lockstep.cluster.link;

import dev.lockstep.base.model.NodeId;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.stream.Stream;

/// Decides where the leader belongs. A commit takes the round trip from the leader to the farthest member of its
/// nearest majority: the leader's *reach*. Used by one thread.
///
/// Raft elects any up-to-date voter after 0.5 to 1 s of silence; later over far lines (`LeaderPatience`), sooner if a
/// call finds the leader's process ended (`Succession`). Every 5 s the leader's `LineSurvey` asks this class. It
/// prefers the server that an administrator has chosen, else one whose doubled reach is more than 5 ms below the
/// leader's. A server that wins three rounds in a row gets the leadership; a witness or a reader never does.

public final class LeaderChoice {
    /// A change of leader holds up all changes for a moment, so one odd measurement must not cause it.
    static final int ROUNDS = 3;

    private Optional<NodeId> favourite = Optional.empty();
    private int rounds;

    /// @param voters     how many there are
    /// @param roundTrips to the other voters that answer
    /// @return empty if these are no majority
    public static Optional<Duration> reach(int voters, Collection<Duration> roundTrips) {
        return Stream.concat(Stream.of(Duration.ZERO), roundTrips.stream().sorted())
                .skip(voters / 2)
                .findFirst();
    }

    /// Called by the leader in each round.
    ///
    /// @param reaches of the servers that answer and are up to date, the leader included
    /// @param wanted  the leader that an administrator has chosen
    /// @return the server that is to lead from now on; empty if the leader stays
    public Optional<NodeId> next(NodeId leader, NavigableMap<NodeId, Duration> reaches, Optional<NodeId> wanted) {
        Optional<NodeId> best = wanted.filter(one -> one.equals(leader) || reaches.containsKey(one))
                .or(() -> nearer(leader, reaches))
                .filter(one -> !one.equals(leader));
        rounds = best.equals(favourite) ? rounds + 1 : 1;
        favourite = best;
        return rounds % ROUNDS == 0 ? best : Optional.empty();
    }

    /// Only a clear gain counts. The first by name wins, so that equally near servers do not take turns.
    private static Optional<NodeId> nearer(NodeId leader, NavigableMap<NodeId, Duration> reaches) {
        Duration own = reaches.getOrDefault(leader, Duration.ZERO);
        return reaches.entrySet().stream()
                .filter(one ->
                        one.getValue().multipliedBy(2).plus(PeerLines.NEAR).compareTo(own) < 0)
                .map(Map.Entry::getKey)
                .findFirst();
    }
}

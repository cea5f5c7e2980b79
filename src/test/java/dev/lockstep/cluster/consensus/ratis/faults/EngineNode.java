package dev.lockstep.cluster.consensus.ratis.faults;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.consensus.AddressBook;
import dev.lockstep.cluster.consensus.ConsensusStatus.RaftRole;
import dev.lockstep.cluster.consensus.LogSpace;
import dev.lockstep.cluster.consensus.ratis.RatisConfig;
import dev.lockstep.cluster.consensus.ratis.RatisConsensus;
import dev.lockstep.cluster.consensus.transport.PeerPort;
import dev.lockstep.cluster.link.NetworkLinks;
import dev.lockstep.ports.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/// One member of a cluster under test: the real log on a [LogDisk], behind a [Relay]. Thread-safe.
final class EngineNode {
    private static final long SNAPSHOT_TRIGGER_ENTRIES = 12;
    private static final int SEGMENT_BYTES_MAX = 1024;
    private static final int ELECTION_TIMEOUT_MILLIS = 250;
    private static final Duration CLOSE_MAX = Duration.ofSeconds(60);

    private final Member member;
    private final List<Member> founders;
    private final Surroundings around;
    private final Address listen = new Address("127.0.0.1", FreePorts.next());
    private final Path directory;
    private final LogDisk disk;

    /// Held while the member starts, stops or is paused.
    private final ReentrantLock busy = new ReentrantLock();

    private volatile @Nullable Running running;
    private volatile boolean isLeaving;
    private boolean isRetired;

    private record Running(RatisConsensus log, HashedState state, PeerPort port, Relay relay) {}

    /// A call to the log of a running member.
    @FunctionalInterface
    interface Call<T> {
        T on(RatisConsensus log) throws IOException;
    }

    /// @param founders an empty list for a member that joins later
    EngineNode(Member member, List<Member> founders, Surroundings around) {
        this.member = member;
        this.founders = founders;
        this.around = around;
        this.directory = around.home().resolve(member.node().value());
        this.disk = new LogDisk(
                directory.resolve(around.group().toString()),
                around.tally(),
                around.seed() + member.node().hashCode());
        around.oracle().addDisk(member.node(), disk);
    }

    Member member() {
        return member;
    }

    NodeId id() {
        return member.node();
    }

    LogDisk disk() {
        return disk;
    }

    void start() throws IOException {
        start(0);
    }

    private void start(long appliedIndex) throws IOException {
        boolean isNew = Files.notExists(directory);
        RatisConfig config = new RatisConfig(
                around.group(),
                member,
                founders,
                Files.createDirectories(directory),
                isNew,
                SNAPSHOT_TRIGGER_ENTRIES,
                SEGMENT_BYTES_MAX,
                ELECTION_TIMEOUT_MILLIS);
        HashedState state =
                new HashedState(id(), appliedIndex, around.oracle(), around.tally(), this::checkMembers, this::failed);
        PeerPort port = new PeerPort(member, listen, null, new AddressBook(), new NetworkLinks(System::nanoTime));
        RatisConsensus log = RatisConsensus.start(config, port, state, LogSpace.UNLIMITED);
        running = new Running(log, state, port, new Relay(member, listen, around));
    }

    /// Checks that the member list is not older than an applied entry that changes it.
    private void checkMembers(long appliedIndex) {
        Running now = running;
        if (now == null || !changesMembers(now.log().division, appliedIndex)) {
            return;
        }
        Division division = now.log().division;
        // Ratis replaces the list in two steps under this lock. The applying thread must not wait for the lock.
        Thread.ofPlatform().daemon().start(() -> {
            synchronized (division) {
                long listIndex = division.getRaftConf().getLogEntryIndex();
                if (listIndex < appliedIndex) {
                    around.oracle()
                            .violation(id() + " uses the member list of index " + listIndex
                                    + " after it has applied that of index " + appliedIndex);
                }
            }
        });
    }

    private static boolean changesMembers(Division division, long index) {
        try {
            LogEntryProto entry = division.getRaftLog().get(index);
            return entry != null && entry.hasConfigurationEntry();
        } catch (IOException | IllegalStateException closed) {
            return false;
        }
    }

    private void failed(Throwable cause) {
        if (!isLeaving) {
            cause.printStackTrace();
            around.oracle().violation(id() + " has exited: " + cause);
        }
    }

    /// Calls the log. The result is empty if the member is down, or goes down during the call.
    <T> Optional<T> call(Call<T> call) {
        Running before = running;
        try {
            return before == null ? Optional.empty() : Optional.of(call.on(before.log()));
        } catch (IOException | RuntimeException failure) {
            if (!isLeaving && before != null && before.equals(running)) {
                failure.printStackTrace();
                around.oracle().violation("a call on " + id() + " has thrown " + failure);
            }
            return Optional.empty();
        }
    }

    boolean isLeader() {
        return call(log -> log.status().role() == RaftRole.LEADER).orElse(false);
    }

    long appliedIndex() {
        Running now = running;
        return now == null ? -1 : now.state().appliedIndex();
    }

    /// Holds the lock that Ratis needs to append, commit, vote or step down. The caller stalls the messages.
    ///
    /// @param faultsEnded ends the pause early
    void pause(Duration duration, CountDownLatch faultsEnded) throws InterruptedException {
        if (!busy.tryLock()) {
            return;
        }
        try {
            Running now = running;
            if (now != null) {
                synchronized (now.log().division) {
                    var _ = faultsEnded.await(duration.toNanos(), TimeUnit.NANOSECONDS);
                }
            }
        } finally {
            busy.unlock();
        }
    }

    /// Cuts the power, and starts the member again after `downtime`.
    ///
    /// @param keptShare the part of the applied state that survives, from 0 to 1
    /// @param faultsEnded ends the downtime early
    void restart(Duration downtime, double keptShare, CountDownLatch faultsEnded)
            throws IOException, InterruptedException {
        if (!busy.tryLock()) {
            return;
        }
        try {
            Running before = running;
            if (before == null || isRetired) {
                return;
            }
            disk.cutPower();
            stop(before);
            disk.restorePower();
            var _ = faultsEnded.await(downtime.toNanos(), TimeUnit.NANOSECONDS);
            start((long) (keptShare * before.state().appliedIndex()));
            around.tally().count(Tally.Event.RESTARTS);
            around.oracle().record(id() + " runs again");
        } finally {
            busy.unlock();
        }
    }

    /// From now on, the member may exit because it was removed.
    void beginsToLeave() {
        isLeaving = true;
    }

    /// Stops the member permanently.
    void retire() throws InterruptedException {
        busy.lock();
        try {
            isRetired = true;
            Running before = running;
            if (before != null) {
                stop(before);
            }
        } finally {
            busy.unlock();
        }
    }

    private void stop(Running before) throws InterruptedException {
        running = null;
        before.relay().close();
        before.log().close();
        before.port().close();
        if (!Polling.every(Duration.ofMillis(10))
                .atMost(CLOSE_MAX)
                .until(() -> before.log().division.getRaftServer().getLifeCycleState() == LifeCycle.State.CLOSED)) {
            around.oracle().hang("the log of " + id() + " does not close");
        }
    }

    @Override
    public String toString() {
        return id() + ": "
                + call(log -> log.status() + "\n    " + log.division.getRaftConf())
                        .orElse("down");
    }
}

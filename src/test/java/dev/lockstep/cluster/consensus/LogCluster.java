package dev.lockstep.cluster.consensus;

import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.StoreId;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;

/// A test cluster of three founding nodes that share one log, plus any nodes that join later. Only one test
/// thread may use it.
public abstract class LogCluster implements AutoCloseable {
    private final Map<StoreId, TapeState> states = new HashMap<>();
    private final Map<StoreId, Consensus> logs = new HashMap<>();

    /// Returns the founding members. None of them is running initially.
    public abstract List<Member> founders();

    /// Returns the same node at the same address, but with a new state directory id, as if its disk had been
    /// replaced.
    public Member withNewStore(Member member) {
        long number = Long.parseLong(member.store().value(), 16) + 0x100;
        return new Member(member.node(), new StoreId("%016x".formatted(number)), member.address());
    }

    /// Starts the node with the log and the state that it had when it stopped.
    public void start(Member member) throws IOException {
        startFrom(member, Long.MAX_VALUE);
    }

    /// Starts the node as if after a crash that lost the effects of all commits after `logIndex`.
    public void startFrom(Member member, long logIndex) throws IOException {
        states.put(member.store(), state(member).upTo(logIndex));
        logs.put(member.store(), open(member, state(member)));
    }

    public void stop(Member member) throws IOException {
        Consensus log = logs.remove(member.store());
        if (log != null) {
            shut(member, log);
        }
    }

    public Consensus log(Member member) {
        return Objects.requireNonNull(logs.get(member.store()), () -> member + " is not running");
    }

    public TapeState state(Member member) {
        return states.computeIfAbsent(member.store(), _ -> new TapeState());
    }

    /// Runs the cluster until the condition is true.
    ///
    /// @throws AssertionError if the wait times out
    public abstract void await(String fact, Callable<Boolean> look);

    /// Runs the cluster until the future has completed, and returns the future.
    public <T> CompletableFuture<T> ended(String what, CompletableFuture<T> question) {
        await(what + " is answered", question::isDone);
        return question;
    }

    public void awaitEnded(String what, List<? extends CompletableFuture<?>> questions) {
        await(what + " are answered", () -> questions.stream().allMatch(CompletableFuture::isDone));
    }

    /// Returns the first log index that remains on the node's disk after compaction.
    public abstract long firstKeptIndex(Member member) throws IOException;

    protected abstract Consensus open(Member member, TapeState state) throws IOException;

    protected abstract void shut(Member member, Consensus log) throws IOException;

    @Override
    public void close() throws IOException {
        for (StoreId store : List.copyOf(logs.keySet())) {
            Consensus log = Objects.requireNonNull(logs.remove(store));
            log.close();
        }
    }
}

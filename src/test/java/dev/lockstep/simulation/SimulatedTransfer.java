package dev.lockstep.simulation;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.link.NetworkLinks;
import dev.lockstep.cluster.stream.Stream;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.interfaces.node.HolderSurvey;
import dev.lockstep.replication.transfer.ContentSearch;
import dev.lockstep.replication.transfer.PeerContents;
import dev.lockstep.replication.transfer.PeerLink;
import dev.lockstep.replication.transfer.Transfer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Runs the production [Transfer] of one process, with direct method calls instead of a network. A call runs on
/// the peer immediately, or fails if the peer is unreachable.
final class SimulatedTransfer implements PeerContents, PeerLink {
    private static final Duration TRANSFER_TAKES_MAX = Duration.ofMillis(80);
    private static final Duration PAUSE = Duration.ofSeconds(1);

    private final SimulatedProcess process;
    private final Simulation simulation;
    private final Transfer transfer;
    private final ContentSearch search;
    /// The tasks that are scheduled but have not started yet.
    private final List<Runnable> queued = new ArrayList<>();

    SimulatedTransfer(SimulatedProcess process, Simulation simulation, ContentStore store) {
        this.process = process;
        this.simulation = simulation;
        NodeId self = process.machine().member().node();
        Supplier<List<NodeId>> voters = () -> nodes(process.members().voters());
        NetworkLinks lines = simulation.linesOf(self);
        this.transfer = new Transfer(
                self,
                new Transfer.Reach(voters, () -> process.members().witness().map(Member::node), this, lines),
                simulation.hasStreams() ? Optional.of(this::open) : Optional.empty(),
                store,
                new Transfer.Threads(
                        this::work,
                        task -> process.later(PAUSE, task),
                        () -> {},
                        this::work,
                        Duration.ZERO,
                        simulation.time()::nowNanos));
        transfer.shareWith(() -> nodes(process.members().readers()));
        this.search = new ContentSearch(self, () -> nodes(process.members().all()), this, store, transfer);
    }

    static List<NodeId> nodes(List<Member> members) {
        return members.stream().map(Member::node).toList();
    }

    ContentSearch search() {
        return search;
    }

    /// Schedules a transfer task. If the caller may block on the result, the task runs immediately, because the
    /// simulator has only one thread.
    private void work(Runnable task) {
        if (process.isReading()) {
            task.run();
            return;
        }
        queued.add(task);
        process.later(simulation.upTo(TRANSFER_TAKES_MAX), () -> {
            if (queued.remove(task)) {
                process.read(task);
            }
        });
    }

    /// Runs all queued tasks immediately. Call this before code that may wait for a queued fetch, because such
    /// code would otherwise block the simulator's only thread.
    private void finishQueued() {
        while (!queued.isEmpty()) {
            queued.removeFirst().run();
        }
    }

    @Override
    public CompletableFuture<Void> makeDurable(Content.File content) {
        return transfer.makeDurable(content);
    }

    @Override
    public CompletableFuture<Void> fetch(Content.File content, Optional<RelativePath> path) {
        if (process.isReading()) {
            finishQueued();
        }
        return transfer.fetch(content, path);
    }

    @Override
    public CompletableFuture<Map<Digest, Bytes>> fetchTogether(
            List<Content.File> contents, Map<Digest, EntryId> entries) {
        return transfer.fetchTogether(contents, entries);
    }

    @Override
    public CompletableFuture<Bytes> call(NodeId peer, String method, Bytes request, Duration timeout) {
        CompletableFuture<Bytes> answer = new CompletableFuture<>();
        at(peer, other -> other.serve(method, request, answer));
        answer.completeExceptionally(new IOException("no answer"));
        return answer;
    }

    @Override
    public CompletableFuture<List<NodeId>> whereOpen(EntryId entry, boolean countsReaders) {
        return transfer.whereOpen(entry, countsReaders);
    }

    @Override
    public CompletableFuture<?> probe(NodeId peer) {
        return transfer.probe(peer);
    }

    private Stream open(NodeId peer) {
        return SimulatedStream.to(stream -> at(peer, other -> {
            try {
                other.transfer.serve(stream);
            } catch (IOException ended) {
                simulation.tell(other.process.machine(), "has served a stream", ended);
            }
        }));
    }

    /// Runs work on a peer, unless the peer is unreachable.
    private void at(NodeId peer, Consumer<SimulatedTransfer> work) {
        SimulatedMachine machine = simulation.machineOf(peer);
        SimulatedProcess other = machine.process();
        if (other != null
                && process.isAlive()
                && simulation.log().isTogether(process.machine().member(), machine.member())) {
            other.run(() -> other.read(() -> work.accept(other.transfer())));
        }
    }

    private void serve(String method, Bytes request, CompletableFuture<Bytes> answer) {
        try {
            if (method.equals("content.stage")) {
                finishQueued();
            }
            Bytes bytes = method.equals(HolderSurvey.WITHOUT)
                    ? process.upkeep().survey().serve(request)
                    : transfer.serve(method, request);
            if (process.isAlive()) {
                answer.complete(bytes);
            }
        } catch (IOException refused) {
            simulation.tell(process.machine(), "refuses " + method, refused);
            answer.completeExceptionally(refused);
        }
    }
}

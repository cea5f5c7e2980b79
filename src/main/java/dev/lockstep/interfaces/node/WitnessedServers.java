package dev.lockstep.interfaces.node;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.members.PeerQuestions;
import dev.lockstep.history.retention.WitnessStore;
import dev.lockstep.history.verify.Barrier;
import dev.lockstep.replication.transfer.ContentSearch;
import dev.lockstep.replication.transfer.Holders;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/// Lets a witness ask the servers which file contents each server stores.
final class WitnessedServers implements WitnessStore.Servers {
    private static final Duration PATIENCE = Duration.ofSeconds(3);

    private final PeerQuestions questions;
    private final ContentSearch search;
    private final Catalog catalog;

    /// @param questions sends requests to the servers only, not to the witness
    WitnessedServers(PeerQuestions questions, ContentSearch search, Catalog catalog) {
        this.questions = questions;
        this.search = search;
        this.catalog = catalog;
    }

    @Override
    public Set<Digest> everywhere(List<Digest> contents) throws IOException {
        Holders holders = search.holders(contents);
        List<NodeId> servers = questions.addressees();
        return contents.stream()
                .filter(content -> holders.of(content).containsAll(servers))
                .collect(Collectors.toSet());
    }

    @Override
    public Set<Digest> claimed(List<Digest> contents) {
        return search.claimants(contents).byContent().keySet();
    }

    @Override
    public boolean lackNothing() throws InterruptedException {
        return havePlaced(catalog.appliedIndex());
    }

    @Override
    public boolean areAnswering() throws InterruptedException {
        return havePlaced(0);
    }

    /// Returns whether all servers have written the commits up to a log index to their folders. Always returns
    /// false if there is only one server, because the witness must then keep its files as the only other copies.
    private boolean havePlaced(long logIndex) throws InterruptedException {
        Map<NodeId, Bytes> answers = questions.answers(
                Barrier.PLACED, Bytes.utf8(logIndex + " " + PATIENCE.toMillis()), PATIENCE.plusSeconds(1));
        return answers.size() > 1
                && answers.keySet().containsAll(questions.addressees())
                && answers.values().stream().allMatch(Bytes.EMPTY::equals);
    }
}

package dev.lockstep.replication.transfer;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.ContentCheck;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.Receiver;
import dev.lockstep.disk.content.read.OpenContent;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Finds the content of a file on any node of the cluster. The methods block, so call them on virtual threads.
public final class ContentSearch {
    /// How long to wait for the reply of a reader (a non-voting node). The timeout is short, because a reader may
    /// be offline for weeks.
    private static final Duration READER_TIMEOUT = Duration.ofSeconds(1);

    private static final int RECEIVING_MAX = 4;
    /// How long a failed search is retried. While a file is being moved into or out of the folder, its content
    /// cannot be found until the folder index has recorded the move. Asking other nodes does not help, because
    /// all nodes move the file at about the same time, just after the commit.
    private static final Duration MOVING = Duration.ofSeconds(1);

    private static final Duration FIRST_PAUSE = Duration.ofMillis(5);

    private final NodeId self;
    private final Supplier<List<NodeId>> others;
    private final Set<NodeId> undoers;
    private final PeerLink link;
    private final ContentStore store;
    private final Transfer transfer;
    private final Semaphore receiving;

    /// @param others all other members, including readers
    public ContentSearch(
            NodeId self, Supplier<List<NodeId>> others, PeerLink link, ContentStore store, Transfer transfer) {
        this(self, others, Set.of(), link, store, transfer, new Semaphore(RECEIVING_MAX));
    }

    /// @param others all other members, including readers
    /// @param undoers see [#including]
    private ContentSearch(
            NodeId self,
            Supplier<List<NodeId>> others,
            Set<NodeId> undoers,
            PeerLink link,
            ContentStore store,
            Transfer transfer,
            Semaphore receiving) {
        this.self = self;
        this.others = others;
        this.undoers = undoers;
        this.link = link;
        this.store = store;
        this.transfer = transfer;
        this.receiving = receiving;
    }

    public Transfer transfer() {
        return transfer;
    }

    /// Returns a search that can find reverted local changes. In addition to the voters, the search asks the
    /// given nodes, which are the nodes that reverted the changes. Nodes that are no longer members are skipped.
    public ContentSearch including(Set<NodeId> nodes) {
        return new ContentSearch(self, others, Set.copyOf(nodes), link, store, transfer, receiving);
    }

    /// The result of searching the cluster for the content of a file.
    public sealed interface Found {
        /// The content was found. The caller must close it.
        record Open(OpenContent content) implements Found {}

        /// No node could supply the content.
        ///
        /// @param holders the nodes that reported having the content but could not send it
        record Nowhere(Holders holders) implements Found {}
    }

    /// Asks all voters which of the given file contents they store.
    ///
    /// @param contents any number of digests; a long list is split over several requests
    public Holders holders(Collection<Digest> contents) {
        return holders(contents, true);
    }

    /// Asks the voters which of the given file contents they store, like [#holders(Collection)], but can skip
    /// this node.
    ///
    /// @param mayBeHere false if the caller has just searched this node
    public Holders holders(Collection<Digest> contents, boolean mayBeHere) {
        Set<NodeId> asked = new TreeSet<>(transfer.voters());
        undoers.stream()
                .filter(node -> node.equals(self) || others.get().contains(node))
                .forEach(asked::add);
        asked.removeIf(node -> !mayBeHere && node.equals(self));
        return questions().ask(Transfer.HAS, contents, asked, this::timeout);
    }

    /// Asks all members which of the given file contents they are about to propose.
    public Holders claimants(Collection<Digest> contents) {
        Set<NodeId> members = new TreeSet<>(others.get());
        members.add(self);
        return questions().ask(Transfer.CLAIMS, contents, members, this::timeout);
    }

    private Duration timeout(NodeId node) {
        return isVoter(node) ? ContentQuestions.TIMEOUT : READER_TIMEOUT;
    }

    public boolean isVoter(NodeId node) {
        return transfer.voters().contains(node);
    }

    public Set<NodeId> answering(Collection<NodeId> nodes) {
        return questions().answering(nodes);
    }

    private ContentQuestions questions() {
        return new ContentQuestions((node, method, request, timeout) -> {
            try {
                return node.equals(self)
                        ? CompletableFuture.completedFuture(transfer.serve(method, request))
                        : link.call(node, method, request, timeout);
            } catch (IOException unreadable) {
                return CompletableFuture.failedFuture(unreadable);
            }
        });
    }

    /// Returns a copy of `holders` that lists only voters as unreachable. An unreachable reader node can normally
    /// be ignored. It matters only when searching for a local change that was reverted on that reader.
    public Holders withoutSilentReaders(Holders holders) {
        SortedSet<NodeId> unreached = new TreeSet<>(holders.unreached());
        unreached.retainAll(transfer.voters());
        return new Holders(holders.byContent(), unreached);
    }

    /// Opens a verified copy of a file's content, from this node or from another node.
    ///
    /// @throws IOException if this node's disk fails
    public Found open(Content.File content) throws IOException {
        return open(content, () -> store.open(content.digest(), ContentCheck.ALL_BYTES));
    }

    /// Opens a file's content in order to send it. Unlike [#open], this method opens a local copy through
    /// [ContentStore#openToSend].
    public Found openToSend(Content.File content, RelativePath path, boolean verifies) throws IOException {
        return open(content, () -> store.openToSend(content, path, verifies));
    }

    /// Returns whether any node reports having the content. This node does not read its own copy to verify it.
    public boolean isAnywhere(Content.File content) throws IOException {
        return store.isOnDisk(content.digest())
                || !holders(List.of(content.digest())).of(content.digest()).isEmpty();
    }

    private Found open(Content.File content, Io.Lookup<OpenContent> copy) throws IOException {
        long startNanos = System.nanoTime();
        for (Duration pause = FIRST_PAUSE; ; pause = pause.multipliedBy(2)) {
            Found found = openNow(content, copy);
            if (found instanceof Found.Open || System.nanoTime() - startNanos > MOVING.toNanos()) {
                return found;
            }
            LockSupport.parkNanos(pause.toNanos());
        }
    }

    private Found openNow(Content.File content, Io.Lookup<OpenContent> copy) throws IOException {
        // Opening the local copy fails if its file has changed in the meantime.
        OpenContent own = Io.orNull(copy);
        if (own != null) {
            return new Found.Open(own);
        }
        Holders holders = holders(List.of(content.digest()));
        for (NodeId holder : holders.of(content.digest())) {
            OpenContent received = holder.equals(self) ? null : receive(content, holder);
            if (received != null) {
                return new Found.Open(received);
            }
        }
        return new Found.Nowhere(holders);
    }

    private @Nullable OpenContent receive(Content.File content, NodeId holder) throws IOException {
        receiving.acquireUninterruptibly();
        try (Receiver receiver = store.receive(content, transfer.downloads().dataSize(content, holder))) {
            transfer.downloads().pull(content, holder, receiver);
            return receiver.finishUnnamed();
        } catch (IOException failed) {
            return null;
        } finally {
            receiving.release();
        }
    }

    /// Copies the content of a reverted local change into this node's history, so that [Transfer] can send the
    /// content to other nodes.
    public void adopt(Content.File content) throws IOException {
        if (!undoers.isEmpty() && !store.has(content.digest())) {
            boolean _ =
                    copyToHistory(content, holders(List.of(content.digest())).of(content.digest()));
        }
    }

    /// Copies a file content from one of the given nodes into this node's history.
    ///
    /// @return whether the history now holds the content durably
    public boolean copyToHistory(Content.File content, Collection<NodeId> holders) {
        for (NodeId holder : holders) {
            try (Receiver receiver =
                    store.receiveHistory(content, transfer.downloads().dataSize(content, holder))) {
                transfer.downloads().pull(content, holder, receiver);
                receiver.finish();
                return true;
            } catch (IOException failed) {
                // Try the next node that has the content.
            }
        }
        return false;
    }

    /// Copies a group of small contents into this node's history, with one request and one round of syncs.
    ///
    /// @param group see [PeerContents#takeGroup]
    /// @return the contents that the history now holds durably
    public Set<Digest> copyAllToHistory(List<Content.File> group, List<NodeId> holders) {
        Map<Digest, Bytes> found = transfer.downloads().pullTogether(group, Map.of(), holders);
        found.keySet().retainAll(group.stream().map(Content.File::digest).collect(Collectors.toSet()));
        try {
            store.keepHistoryDurably(found.values());
            return found.keySet();
        } catch (IOException failed) {
            return Set.of();
        }
    }
}

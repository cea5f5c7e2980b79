package dev.lockstep.replication.transfer;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Sends file contents to peers, and fetches them from peers. No method blocks.
public interface PeerContents {
    int TOGETHER_MAX = 256;
    int TOGETHER_BYTES_MAX = 1 << 20;

    /// The largest content that is worth fetching together with others.
    int TOGETHER_EACH_BYTES_MAX = TOGETHER_BYTES_MAX / 2;

    /// Removes as many contents from the head of a queue as one call of [#fetchTogether] may ask for.
    static List<Content.File> takeGroup(Deque<Content.File> queue) {
        List<Content.File> group = new ArrayList<>();
        for (long bytes = 0;
                !queue.isEmpty()
                        && group.size() < TOGETHER_MAX
                        && bytes + queue.getFirst().sizeBytes() <= TOGETHER_BYTES_MAX; ) {
            bytes += queue.getFirst().sizeBytes();
            group.add(queue.removeFirst());
        }
        return group;
    }

    /// Stores a file content from this node durably on a majority of the voters.
    ///
    /// The file in this node's folder does not count towards the majority, because a program can change the file.
    /// This node counts only if it stores an extra (private) copy. It makes that copy if the other reachable
    /// voters are not a majority.
    ///
    /// @return a future that completes once a majority holds the content, and fails if no majority can be reached
    ///     now
    CompletableFuture<Void> makeDurable(Content.File content);

    /// Fetches the content of a file from any peer that stores it.
    ///
    /// @param path the path at which the content will be written, if known. Chunks that are already in the
    ///     existing file at this path are not fetched.
    /// @return a future that completes once the whole content is staged, verified and durable
    CompletableFuture<Void> fetch(Content.File content, Optional<RelativePath> path);

    /// Fetches the contents of several small files with one request per peer.
    ///
    /// @param contents at most [#TOGETHER_MAX] contents, with a total size of at most [#TOGETHER_BYTES_MAX]
    /// @param entries the entry whose current version has each content, where that is known
    /// @return a future that completes with the verified contents that the peers were able to send
    CompletableFuture<Map<Digest, Bytes>> fetchTogether(List<Content.File> contents, Map<Digest, EntryId> entries);

    /// Returns the throughput of the network link over which [#makeDurable] reaches a majority of the voters.
    default LinkSpeed sendingSpeed() {
        return LinkSpeed.NEAR;
    }

    /// Returns the throughput of the network link that limits how fast this node can download files.
    default LinkSpeed fetchingSpeed() {
        return LinkSpeed.NEAR;
    }

    /// Asks the other members whether a program has the file of an entry open as a SQLite database, see
    /// `FolderContents.isOpenDatabase`. Members that do not answer are left out.
    default CompletableFuture<List<NodeId>> whereOpen(EntryId entry, boolean countsReaders) {
        return CompletableFuture.completedFuture(List.of());
    }

    /// Asks whether a member responds. The future fails if it does not.
    default CompletableFuture<?> probe(NodeId peer) {
        return CompletableFuture.completedFuture(null);
    }
}

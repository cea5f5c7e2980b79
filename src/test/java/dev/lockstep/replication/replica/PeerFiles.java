package dev.lockstep.replication.replica;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.replication.transfer.PeerContents;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/// Simulates the files on another node, for a [SoloFolder] that has to fetch them. Each file contains its own
/// path.

final class PeerFiles implements PeerContents {
    /// The file contents that the simulated peer refuses to send.
    final Set<String> withheld = new HashSet<>();

    /// The number of spaces that follow the path in each file.
    int padding;

    /// The entries that requests have named for their contents.
    final Map<Digest, EntryId> named = new HashMap<>();

    private final SoloFolder solo;
    private final Map<Digest, Bytes> contents = new HashMap<>();
    private int sent;
    private int requests;

    /// Installs this object as the peers of `solo`. Call this before `solo` is started.
    PeerFiles(SoloFolder solo) {
        this.solo = solo;
        solo.peers = _ -> this;
    }

    /// Returns `count` file paths below `top`, with `each` files per subdirectory.
    static List<String> paths(String top, int count, int each) {
        return IntStream.range(0, count)
                .mapToObj(i -> "%s/%03d/%05d".formatted(top, i / each, i))
                .toList();
    }

    /// Commits the files, and delivers them to the node as a snapshot, without their contents.
    void installSnapshot(List<String> paths) {
        solo.isLogCut = true;
        paths.forEach(this::commit);
        solo.installSnapshot();
    }

    /// Commits a file. The commit does not include the content, so the node has to download it, as with a large
    /// file.
    void commit(String path) {
        String content = path + " ".repeat(padding);
        Content.File file = SoloFolder.file(content);
        contents.put(file.digest(), Bytes.utf8(content));
        solo.peerCommits(
                put(path, file), solo.isLogCut && file.inlineBytes() > 0 ? new String[] {content} : new String[0]);
    }

    void link(String path, String target) {
        solo.peerCommits(put(path, new Content.Symlink(Bytes.utf8(target))));
    }

    private Change put(String path, Content content) {
        return new Change.Put(
                solo.entryPath(path), Optional.empty(), Revision.NONE, content, new Attributes(0644, 1_000_000_000L));
    }

    /// Returns the number of file contents that the simulated peer has sent.
    int sent() {
        return sent;
    }

    int requests() {
        return requests;
    }

    @Override
    public CompletableFuture<Void> makeDurable(Content.File content) {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletableFuture<Void> fetch(Content.File content, Optional<RelativePath> path) {
        Bytes large = content.inlineBytes() > 0
                ? null
                : fetchTogether(List.of(content), Map.of()).join().get(content.digest());
        if (large == null) {
            return CompletableFuture.failedFuture(new IOException("withheld"));
        }
        solo.contents().inline().add(content.digest(), large, solo.logIndex() + 1);
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletableFuture<Map<Digest, Bytes>> fetchTogether(
            List<Content.File> wanted, Map<Digest, EntryId> entries) {
        Map<Digest, Bytes> found = new HashMap<>();
        for (Content.File file : wanted) {
            Bytes bytes = contents.get(file.digest());
            if (bytes != null && !withheld.contains(bytes.toUtf8())) {
                found.put(file.digest(), bytes);
            }
        }
        named.putAll(entries);
        requests++;
        sent += found.size();
        return CompletableFuture.completedFuture(found);
    }
}

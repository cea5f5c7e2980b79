package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.naming.ConflictForm;
import dev.lockstep.base.model.naming.ConflictName;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TreeSet;

/// A test fixture with a catalog, and short methods that build changes and commit them on behalf of a node.
public final class Scene {
    public static final NodeId NODE1 = new NodeId("node1");
    public static final NodeId NODE2 = new NodeId("node2");
    public static final Attributes PLAIN = new Attributes(0644, 1_000);
    public static final Attributes DIRECTORY = new Attributes(0755, 0);

    /// The log format of the next commands.
    public int format = CommandCodec.FORMAT;

    public final Catalog catalog;
    private final Map<NodeId, Long> sequences = new HashMap<>();
    private long logIndex;

    public Scene() {
        this(new Catalog(new MemoryStore()));
    }

    public Scene(Catalog catalog) {
        this.catalog = catalog;
        logIndex = catalog.appliedIndex();
    }

    /// Commits the changes as one proposal, with the next log index and the node's next operation id.
    public Applied propose(NodeId node, Change... changes) {
        return propose(node, List.of(changes), List.of());
    }

    Applied propose(NodeId node, List<Change> changes, List<Bytes> contents) {
        long sequence = sequences.merge(node, 1L, Long::sum);
        return propose(new Proposal(new OperationId(node, 1, sequence), changes, contents));
    }

    public Applied propose(Proposal proposal) {
        logIndex++;
        return catalog.apply(logIndex, CommandCodec.encode(new Command.Propose(proposal), format));
    }

    public Outcome outcome(NodeId node, Change change) {
        return propose(node, change).outcomes().getFirst();
    }

    /// Creates a file and its parent directories on behalf of node 1.
    public Entry file(String path, String text) {
        outcome(NODE1, create(path, text));
        return at(path);
    }

    public Entry directory(String path) {
        outcome(NODE1, createDirectory(path));
        return at(path);
    }

    public Change.Put create(String path, String text) {
        return new Change.Put(entryPath(path), Optional.empty(), Revision.NONE, content(text), PLAIN);
    }

    Change.Put createDirectory(String path) {
        return new Change.Put(entryPath(path), Optional.empty(), Revision.NONE, new Content.Directory(), DIRECTORY);
    }

    Change.Put createSymlink(String path, String target) {
        Content link = new Content.Symlink(Bytes.utf8(target));
        return new Change.Put(entryPath(path), Optional.empty(), Revision.NONE, link, new Attributes(0777, 5));
    }

    /// Returns an edit that is based on the revision in `seen`.
    public Change.Put edit(Entry seen, String text) {
        return new Change.Put(entryPathOf(seen), Optional.of(seen.id()), seen.revision(), content(text), PLAIN);
    }

    public Change.Move move(Entry entry, String to) {
        return new Change.Move(List.of(new Change.Relocation(entry.id(), entryPath(to))));
    }

    public Change.Delete delete(Entry seen) {
        return new Change.Delete(seen.id(), seen.revision(), entryPathOf(seen));
    }

    /// Returns a change that stops replicating the entry `seen`. The change assumes that the ignore file has the
    /// content `rules`.
    public Change.Release release(Entry seen, String rules) {
        return new Change.Release(seen.id(), seen.revision(), entryPathOf(seen), content(rules));
    }

    public static Change.SetAttributes mode(Entry entry, int mode) {
        return new Change.SetAttributes(
                entry.id(), OptionalInt.of(mode), OptionalLong.empty(), Optional.empty(), Optional.empty());
    }

    public static Change.SetAttributes mtime(Entry entry, long nanos) {
        return new Change.SetAttributes(
                entry.id(), OptionalInt.empty(), OptionalLong.of(nanos), Optional.empty(), Optional.empty());
    }

    public static Content.File content(String text) {
        Bytes bytes = Bytes.utf8(text);
        return new Content.File(Digest.of(bytes), bytes.size());
    }

    /// Converts a path to an [EntryPath], which includes the ids of the existing parent directories.
    public EntryPath entryPath(String path) {
        RelativePath whole = RelativePath.of(path);
        List<EntryPath.Ancestor> steps = new ArrayList<>();
        for (int depth = 1; depth < whole.depth(); depth++) {
            RelativePath above = new RelativePath(whole.names().subList(0, depth));
            EntryId id = find(above).map(Entry::id).orElse(EntryId.ROOT);
            steps.add(new EntryPath.Ancestor(id, above.name()));
        }
        return new EntryPath(steps, whole.name());
    }

    /// Returns the current path of an entry. A deleted entry is assumed to have been in the root directory.
    private EntryPath entryPathOf(Entry entry) {
        RelativePath path = catalog.read(view -> view.path(entry.id()));
        return path == null
                ? new EntryPath(List.of(), entry.name())
                : entryPath(path.toBytes().toUtf8());
    }

    Optional<Entry> find(RelativePath path) {
        return catalog.read(view -> view.find(path));
    }

    boolean exists(String path) {
        return find(RelativePath.of(path)).isPresent();
    }

    public Entry at(String path) {
        return find(RelativePath.of(path)).orElseThrow(() -> new AssertionError("no entry at " + path + ": " + tree()));
    }

    public Entry entry(EntryId id) {
        Entry entry = catalog.read(view -> view.entry(id));
        if (entry == null) {
            throw new AssertionError("no entry " + id);
        }
        return entry;
    }

    /// Returns all paths in the tree. The path of a directory ends with a slash.
    public NavigableSet<String> tree() {
        NavigableSet<String> paths = new TreeSet<>();
        catalog.read(view -> {
            view.forEachEntry(entry -> {
                RelativePath path = view.path(entry.id());
                paths.add(path + (entry.content().isDirectory() ? "/" : ""));
            });
            return null;
        });
        return paths;
    }

    /// Returns the name of the conflict copy that results if `node` loses a conflict with this file name and
    /// content.
    public static String conflict(String name, NodeId node, String text) {
        return new ConflictName(
                        Name.of(name),
                        ConflictForm.ORDINARY,
                        node,
                        content(text).digest())
                .name(1)
                .toString();
    }
}

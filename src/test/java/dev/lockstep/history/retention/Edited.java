package dev.lockstep.history.retention;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.ExtendedAttributes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.catalog.records.HistoryCommand;
import dev.lockstep.cluster.catalog.records.Result;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedSet;
import org.assertj.core.api.Assertions;

/// A test fixture that commits writes, moves and deletions to a catalog, each with a given timestamp.
public final class Edited {
    /// The node that proposes the next changes.
    public NodeId node = new NodeId("node1");

    /// The log format of the next changes.
    public int format = CommandCodec.FORMAT;

    public final Catalog catalog;
    private final Map<NodeId, Long> operations = new HashMap<>();

    public Edited() {
        this(new Catalog(new MemoryStore()));
    }

    public Edited(Catalog catalog) {
        this.catalog = catalog;
    }

    static Bytes bytes(String text) {
        return Bytes.utf8(text);
    }

    public static Digest digest(String text) {
        return Digest.of(bytes(text));
    }

    private Optional<Entry> at(String name) {
        return catalog.read(view -> view.find(RelativePath.of(name)));
    }

    private static EntryPath entryPath(String name) {
        RelativePath path = RelativePath.of(name);
        return new EntryPath(
                path.parent().names().stream()
                        .map(above -> new EntryPath.Ancestor(EntryId.ROOT, above))
                        .toList(),
                path.name());
    }

    public void write(String name, String text, long atMillis, Change.Mark... marks) {
        Optional<Entry> before = at(name);
        commit(
                new Change.Put(
                        entryPath(name),
                        before.map(Entry::id),
                        before.map(Entry::revision).orElse(Revision.NONE),
                        new Content.File(digest(text), bytes(text).size()),
                        new Attributes(0644, atMillis),
                        Set.of(marks)),
                atMillis);
    }

    /// Returns a text that has the size of a database.
    public static String image(int number) {
        return "%1024d".formatted(number);
    }

    public void writeImage(String name, int number, long atMillis) {
        write(name, image(number), atMillis, Change.Mark.DATABASE);
    }

    /// Adds a mark at the current log index, and returns that index.
    public long mark() {
        long logIndex = catalog.appliedIndex();
        SortedSet<Long> marks = catalog.read(view -> view.marks().all());
        marks.add(logIndex);
        var _ = catalog.apply(logIndex + 1, catalog.encode(new Command.NoteMarks(marks)));
        return logIndex;
    }

    void setMode(String name, int mode, long atMillis) {
        EntryId id = at(name).orElseThrow().id();
        commit(
                new Change.SetAttributes(
                        id, OptionalInt.of(mode), OptionalLong.empty(), Optional.empty(), Optional.empty()),
                atMillis);
    }

    public void setExtended(String name, String value, long atMillis) {
        Entry entry = at(name).orElseThrow();
        ExtendedAttributes values = ExtendedAttributes.of(Map.of(bytes("user.note"), bytes(value)));
        commit(
                new Change.SetAttributes(
                        entry.id(),
                        OptionalInt.empty(),
                        OptionalLong.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.of(new Change.ExtendedEdit(entry.attributes().extended(), values))),
                atMillis);
    }

    public void delete(String name, long atMillis) {
        Entry entry = at(name).orElseThrow();
        commit(new Change.Delete(entry.id(), entry.revision(), entryPath(name)), atMillis);
    }

    public void move(String from, String to, long atMillis) {
        commit(
                new Change.Move(
                        List.of(new Change.Relocation(at(from).orElseThrow().id(), entryPath(to)))),
                atMillis);
    }

    public void apply(HistoryCommand command) {
        Assertions.assertThat(
                        catalog.apply(catalog.appliedIndex() + 1, catalog.encode(new Command.ChangeHistory(command)))
                                .result())
                .isEqualTo(Result.APPLIED);
    }

    public void beginPeriod() {
        apply(catalog.<HistoryCommand>read(
                view -> new HistoryCommand.BeginPeriod(view.peaks().period() + 1, 0, view.largestSize())));
    }

    private void commit(Change change, long atMillis) {
        Proposal proposal = new Proposal(
                new OperationId(node, 1, operations.merge(node, 1L, Long::sum)),
                List.of(change),
                List.of(),
                atMillis,
                "");
        var applied =
                catalog.apply(catalog.appliedIndex() + 1, CommandCodec.encode(new Command.Propose(proposal), format));
        Assertions.assertThat(applied.outcomes()).hasSize(1);
    }
}

package dev.lockstep.replication.replica.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.MemoryIndexStore;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.LocalChange;
import dev.lockstep.replication.scan.observed.HeapBounds;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class OutgoingChangesTest {
    private static final Inode FILE = new Inode(0, 7, 7, 0);
    private static final Item ITEM = new Item(
            FILE,
            new DiskName(Inode.ROOT, Name.of("d")),
            new Content.Directory(),
            new Attributes(0755, 0),
            new Stamp(Kind.DIRECTORY, 0, 7, 7, 1, 0, 1, 0755, 1, 0, 0),
            true,
            true,
            false,
            Set.of(),
            FileKind.PLAIN);
    private static final List<IndexRecord> CHANGE = List.of(ITEM.record(EntryId.ROOT, Revision.NONE, false));

    private final FolderIndex index = new FolderIndex(new MemoryIndexStore());
    private final OutgoingChanges outgoing = new OutgoingChanges(index, new HeapBounds(index.workspace(), 16, 1 << 20));

    @Test
    void fileIsNotComparedBetweenItsProposalAndItsOutcome() {
        outgoing.observation().see(ITEM);
        assertThat(outgoing.toCompare()).containsExactly(FILE);

        outgoing.proposed(CHANGE);
        outgoing.changed(FILE);
        outgoing.hold(Map.of());
        assertThat(outgoing.stateOf(FILE)).contains(new LocalChange.Proposed());
        assertThat(outgoing.toCompare()).isEmpty();

        outgoing.decided(CHANGE);
        assertThat(outgoing.toCompare()).containsExactly(FILE);
        assertThat(outgoing.names()).isEmpty();
    }

    @Test
    void outcomeWithoutAProposalIsADefect() {
        assertThatThrownBy(() -> outgoing.decided(CHANGE)).hasMessageStartingWith("broken invariant");
    }

    @Test
    void callersCannotChangeTheCollections() {
        for (Set<?> view : List.<Set<?>>of(outgoing.toCompare(), outgoing.parked(), outgoing.names())) {
            assertThatThrownBy(view::clear).isInstanceOf(UnsupportedOperationException.class);
        }
    }
}

package dev.lockstep.cluster.catalog.records;

import static dev.lockstep.cluster.catalog.Scene.NODE1;
import static dev.lockstep.cluster.catalog.Scene.NODE2;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.Scene;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests that each command is decoded and applied by the rules of its format, and how the cluster's format follows
/// from the log.
final class CommandFormatTest {
    private final Scene scene = new Scene();

    /// Returns an edit that applies only if the entry is completely unchanged, including its mode.
    private Change.Conditional edit(Entry seen, String text) {
        Change.Expected expected = new Change.Expected(
                scene.entryPath(seen.name().toString()),
                Optional.of(seen.id()),
                seen.revision(),
                Optional.of(seen.changed()));
        return new Change.Conditional(List.of(expected), List.of(scene.edit(seen, text)));
    }

    private static Bytes encoded(int format, List<Change> changes) {
        return CommandCodec.encode(
                new Command.Propose(new Proposal(new OperationId(NODE2, 1, 1), changes, List.of())), format);
    }

    @Test
    void conditionalEditIsRejectedAfterAConcurrentChmod() {
        Entry seen = scene.file("a", "one");
        Change edit = edit(seen, "earlier");
        scene.propose(NODE1, Scene.mode(seen, 0600));

        scene.propose(NODE2, edit);

        assertThat(scene.at("a").attributes().mode()).isEqualTo(0600);
        assertThat(scene.at("a").content()).isEqualTo(Scene.content("one"));
    }

    @Test
    void clusterHasTheFormatOfRelease12UntilItIsRaised(@TempDir Path directory) throws IOException {
        MemoryStore store = new MemoryStore();
        Catalog catalog = new Catalog(store);
        catalog.apply(1, encoded(1, List.of(Change.nothing())));
        assertThat(CommandCodec.formatOf(catalog.encode(new Command.UseOwnerNumbers())))
                .isEqualTo(7);

        assertThat(catalog.apply(2, CommandCodec.encode(new Command.RaiseFormat(), 8))
                        .result())
                .isEqualTo(Result.APPLIED);
        catalog.apply(3, encoded(7, List.of(Change.nothing())));

        assertThat(CommandCodec.formatOf(catalog.encode(new Command.UseOwnerNumbers())))
                .isEqualTo(8);
        assertThat(new Catalog(store).clusterFormat()).isEqualTo(8);
        try (Catalog.Pinned pinned = catalog.pin()) {
            pinned.writeTo(directory.resolve("snapshot"));
        }
        Catalog joiner = new Catalog(new MemoryStore());
        joiner.install(directory.resolve("snapshot"), 3);
        assertThat(joiner.clusterFormat()).isEqualTo(8);
    }

    @Test
    void raiseIsUnreadableInFormat7AsItIsForRelease12() {
        assertThat(CommandCodec.decode(CommandCodec.encode(new Command.RaiseFormat(), 7)))
                .isEmpty();
    }

    @Test
    void proposalOfMoreThan64ChangesIsUnreadableBeforeFormat4() {
        List<Change> changes = Collections.nCopies(65, Change.nothing());

        assertThat(CommandCodec.decode(encoded(4, changes))).isPresent();
        assertThat(CommandCodec.decode(encoded(3, changes))).isEmpty();
    }

    @Test
    void proposalOfMoreThan256ChangesIsUnreadableBeforeFormat8() {
        assertThat(CommandCodec.decode(encoded(8, Collections.nCopies(1024, Change.nothing()))))
                .isPresent();
        assertThat(CommandCodec.decode(encoded(7, Collections.nCopies(256, Change.nothing()))))
                .isPresent();
        assertThat(CommandCodec.decode(encoded(7, Collections.nCopies(257, Change.nothing()))))
                .isEmpty();
        assertThat(new Catalog(new MemoryStore()).changesMax())
                .as("beside release 1.2")
                .isEqualTo(256);
    }

    /// A stored log has to produce the same tree as it did when it was written.
    @ParameterizedTest
    @CsvSource({"5, new", "6, old"})
    void editFollowsIntoARecycleBinOnlyBeforeFormat6(int format, String inBin) {
        scene.format = format;
        Entry seen = scene.file("offer", "old");
        Change edit = scene.edit(seen, "new");
        scene.propose(NODE1, new Change.Move(List.of(new Change.Relocation(seen.id(), scene.entryPath("offer.tmp")))));
        scene.file("offer", "other");

        scene.propose(NODE2, edit);

        assertThat(scene.at("offer.tmp").content()).isEqualTo(Scene.content(inBin));
    }

    /// Log format 2 added the field `changed`, and the oldest Lockstep releases ignore that field. To reach the
    /// same result as those releases, this release must ignore the field in a format 1 command.
    @Test
    void logFormat2FieldIsIgnoredInALogFormat1Command() {
        for (ByteString changed : List.of(
                ByteString.EMPTY,
                ByteString.copyFromUtf8("no revision"),
                Wire.Revision.newBuilder().setLogIndex(77).build().toByteString())) {
            Scene each = new Scene();
            Entry seen = each.file("a", "one");
            Wire.Command.Builder command =
                    Messages.decode(Wire.Command.parser(), encoded(1, List.of(edit(seen, "two")))).toBuilder();
            command.getProposalBuilder()
                    .getChangesBuilder(0)
                    .getConditionalBuilder()
                    .getExpectedBuilder(0)
                    .setChanged(changed);

            each.catalog.apply(2, Messages.encode(command.build()));

            assertThat(each.at("a").content()).isEqualTo(Scene.content("two"));
        }
    }
}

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
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Tests that a command uses log format 2 only if it requires an entry to be completely unchanged. Other commands
/// still use format 1.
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

    private static Bytes encoded(Change change) {
        return CommandCodec.encode(
                new Command.Propose(new Proposal(new OperationId(NODE2, 1, 1), List.of(change), List.of())));
    }

    @Test
    void conditionalEditIsRejectedAfterAConcurrentChmod() {
        Entry seen = scene.file("a", "one");
        Change edit = edit(seen, "earlier");
        scene.propose(NODE1, Scene.mode(seen, 0600));

        scene.propose(NODE2, edit);

        assertThat(scene.at("a").attributes().mode()).isEqualTo(0600);
        assertThat(scene.at("a").content()).isEqualTo(Scene.content("one"));
        assertThat(scene.catalog.<Integer>read(Catalog.View::format)).isEqualTo(2);
    }

    @Test
    void raftCommandUsesTheOlderEncodingWheneverPossible() {
        Change.Conditional edit = edit(scene.file("a", "one"), "two");
        assertThat(CommandCodec.formatOf(encoded(edit))).isEqualTo(2);
        assertThat(CommandCodec.decode(encoded(edit)).orElseThrow())
                .isEqualTo(new Command.Propose(new Proposal(new OperationId(NODE2, 1, 1), List.of(edit), List.of())));
        assertThat(CommandCodec.formatOf(encoded(edit.byContentOnly()))).isEqualTo(1);
        assertThat(CommandCodec.formatOf(encoded(edit.changes().getFirst()))).isEqualTo(1);
        assertThat(scene.catalog.<Integer>read(Catalog.View::format)).isEqualTo(1);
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
                    Messages.decode(Wire.Command.parser(), encoded(edit(seen, "two"))).toBuilder()
                            .setFormat(1);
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

package dev.lockstep.cluster.catalog;

import static dev.lockstep.cluster.catalog.Scene.NODE1;
import static dev.lockstep.cluster.catalog.Scene.NODE2;
import static dev.lockstep.cluster.catalog.Scene.content;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Tests conditional changes, which are applied only if the tree is in the expected state. They never create a
/// conflict copy.
final class ConditionalRulesTest {
    private final Scene scene = new Scene();

    private Change.Expected nothingAt(String path) {
        return new Change.Expected(scene.entryPath(path), Optional.empty(), Revision.NONE);
    }

    private Change.Expected asSeen(String path) {
        Entry seen = scene.at(path);
        return new Change.Expected(scene.entryPath(path), Optional.of(seen.id()), seen.revision());
    }

    private static Change.Conditional when(List<Change.Expected> expected, Change... changes) {
        return new Change.Conditional(expected, List.of(changes));
    }

    private void assertNothingDone(Change change) {
        var before = scene.tree();
        assertThat(scene.outcome(NODE2, change)).isInstanceOf(Outcome.Overruled.class);
        assertThat(scene.tree()).isEqualTo(before);
    }

    @Test
    void conditionalCreationIsRefusedIfThePathAlreadyExists() {
        Change first = when(List.of(nothingAt("d/f")), scene.create("d/f", "one"));
        Change second = when(List.of(nothingAt("d/f")), scene.create("d/f", "two"));
        Change same = when(List.of(nothingAt("d/f")), scene.create("d/f", "one"));

        Outcome outcome = scene.outcome(NODE1, first);

        assertThat(outcome)
                .isEqualTo(new Outcome.Accepted(
                        scene.at("d/f").id(), scene.at("d/f").revision()));
        assertNothingDone(second);
        assertNothingDone(same);
        assertThat(scene.tree()).containsExactly("d/", "d/f");
    }

    @Test
    void conditionalFileCreationIsRefusedIfTheParentIsNotADirectory() {
        Change create = when(List.of(nothingAt("x/f")), scene.create("x/f", "one"));
        scene.file("x", "leaf");

        assertNothingDone(create);
    }

    @Test
    void conditionalEditIsRefusedIfTheFileHasChanged() {
        Entry seen = scene.file("a", "one");
        Change edit = when(List.of(asSeen("a")), scene.edit(seen, "two"));
        scene.propose(NODE1, scene.edit(seen, "three"));

        assertNothingDone(edit);
        assertThat(scene.at("a").content()).isEqualTo(content("three"));
    }

    @Test
    void conditionalEditIsRefusedIfTheFileWasMoved() {
        Entry seen = scene.file("a", "one");
        Change edit = when(List.of(asSeen("a")), scene.edit(seen, "two"));
        scene.propose(NODE1, scene.move(seen, "b"));

        assertNothingDone(edit);
    }

    @Test
    void conflictCopyCanReplaceTheOriginalFileInOneAtomicChange() {
        Entry file = scene.file("f", "one");
        Entry copy = scene.file("f (conflict node2 1a2b3c4d)", "two");
        Change settle =
                when(List.of(asSeen("f"), asSeen(copy.name().toString())), scene.delete(file), scene.move(copy, "f"));

        Applied applied = scene.propose(NODE1, settle);

        assertThat(applied.outcomes()).hasSize(1).first().isInstanceOf(Outcome.Accepted.class);
        assertThat(scene.tree()).containsExactly("f");
        assertThat(scene.at("f").id()).isEqualTo(copy.id());
        assertThat(applied.touched()).containsExactly(file.id(), copy.id());
    }

    @Test
    void conditionalChangeIsRolledBackCompletelyIfOnePartIsRefused() {
        Entry file = scene.file("f", "one");
        scene.file("d/inner", "two");
        Entry directory = scene.at("d");

        assertNothingDone(when(List.of(asSeen("f")), scene.delete(file), scene.delete(directory)));
    }

    @Test
    void conditionalChangeSurvivesEncodingAndDecoding() {
        Entry file = scene.file("f", "one");
        Change conditional =
                when(List.of(asSeen("f"), nothingAt("g/h")), scene.delete(file), scene.create("g/h", "two"));
        Command command = new Command.Propose(new dev.lockstep.base.model.Proposal(
                new dev.lockstep.base.model.OperationId(NODE1, 1, 9), List.of(conditional), List.of()));

        assertThat(CommandCodec.decode(Commands.encode(command))).contains(command);
    }

    @Test
    void malformedConditionalChangeIsRejected() {
        Entry file = scene.file("f", "one");
        assertThatThrownBy(() -> when(List.of())).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> when(List.of(), scene.delete(file), scene.edit(file, "two")))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> when(List.of(), Scene.mode(file, 0600))).isInstanceOf(IllegalArgumentException.class);
    }
}

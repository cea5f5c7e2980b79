package dev.lockstep.cluster.catalog.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.ExtendedAttributes;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.naming.AttributeSelection;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.Commands;
import dev.lockstep.cluster.catalog.Scene;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ExtendedAttributesFormatTest {
    private static final ExtendedAttributes TAG =
            ExtendedAttributes.of(Map.of(Bytes.utf8("user.tag"), Bytes.utf8("paid")));

    private final Scene scene = new Scene();

    @Test
    void newFieldsNeedFormat6AndAreIgnoredInOlderFormats() {
        Entry file = scene.file("f", "one");
        Change.Put plain = scene.edit(file, "two");
        Change.Move move = new Change.Move(
                List.of(new Change.Relocation(file.id(), scene.entryPath("f.tmp"), Optional.of(file.revision()))));
        Map<Change, Change> inOlderFormat = Map.of(
                new Change.Put(
                        plain.entryPath(),
                        plain.entry(),
                        plain.base(),
                        plain.content(),
                        plain.attributes().with(TAG)),
                plain,
                Change.SetAttributes.between(
                        file.id(), file.attributes(), file.attributes().with(TAG)),
                Change.SetAttributes.between(file.id(), file.attributes(), file.attributes()),
                move,
                new Change.Move(List.of(new Change.Relocation(file.id(), scene.entryPath("f.tmp")))));

        inOlderFormat.forEach((change, older) -> {
            Bytes encoded = CommandCodec.encode(command(change), 6);
            assertThat(CommandCodec.decode(encoded)).contains(command(change));
            byte[] bytes = encoded.toArray();
            bytes[1] = 5;
            assertThat(CommandCodec.decode(Bytes.wrap(bytes))).contains(command(older));
        });
    }

    @Test
    void selectionOnlyGrowsAndSurvivesARestart() {
        MemoryStore store = new MemoryStore();
        Catalog catalog = new Catalog(store);

        catalog.apply(1, Commands.encode(new Command.ReplicateAttributes(AttributeSelection.USER_AND_NTACL)));
        catalog.apply(2, Commands.encode(new Command.ReplicateAttributes(AttributeSelection.USER)));

        assertThat(new Catalog(store).extendedAttributes()).isEqualTo(AttributeSelection.USER_AND_NTACL);
    }

    @ParameterizedTest
    @ValueSource(strings = {"01", "016100", "0161000200", "000000", "01000000", "0162000001610000", "0161000001610000"})
    void truncatedUnsortedAndNamelessAttributesAreInvalid(String hex) {
        assertThatThrownBy(
                        () -> new ExtendedAttributes(Bytes.wrap(HexFormat.of().parseHex(hex))))
                .isInstanceOf(IllegalArgumentException.class);
    }

    private static Command command(Change change) {
        return new Command.Propose(new Proposal(new OperationId(Scene.NODE1, 1, 1), List.of(change), List.of()));
    }
}

package dev.lockstep.cluster.catalog.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.Scene;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests what log format 5 adds: the switch to numeric owner ids, and the setgid and sticky bits of directories.
final class OwnerNumbersFormatTest {
    private static final Bytes AGREEMENT = CommandCodec.encode(new Command.UseOwnerNumbers(), 5);

    private final Scene scene = new Scene();

    @Test
    void numericOwnersSettingSurvivesRestartsAndSnapshots(@TempDir Path directory) throws IOException {
        MemoryStore store = new MemoryStore();
        Catalog catalog = new Catalog(store);
        assertThat(catalog.hasOwnerNumbers()).isFalse();
        assertThat(catalog.apply(1, AGREEMENT).result()).isEqualTo(Result.APPLIED);
        assertThat(catalog.hasOwnerNumbers()).isTrue();
        assertThat(new Catalog(store).hasOwnerNumbers()).isTrue();

        Path file = directory.resolve("snapshot");
        try (Catalog.Pinned pinned = catalog.pin()) {
            pinned.writeTo(file);
        }
        Catalog other = new Catalog(new MemoryStore());
        other.install(file, 1);
        assertThat(other.hasOwnerNumbers()).isTrue();
    }

    @Test
    void logFormat5IsRequiredForNumericOwnersAndSpecialModeBits() {
        Entry file = scene.file("f", "content");
        Change directory = put("d", new Content.Directory(), 02775);
        for (Bytes command : List.of(
                AGREEMENT,
                encoded(directory),
                encoded(new Change.Conditional(List.of(), List.of(directory))),
                encoded(Scene.mode(file, 01777)))) {

            assertThat(CommandCodec.decode(command).map(decoded -> CommandCodec.encode(decoded, 5)))
                    .contains(command);
            byte[] older = command.unsafeArray().clone();
            older[1] = 4;
            assertThat(CommandCodec.decode(Bytes.wrap(older))).isEmpty();
        }
    }

    @Test
    void onlyDirectoriesKeepSetgidAndStickyBits() {
        Entry file = scene.file("f", "content");
        scene.propose(Scene.NODE1, Scene.mode(file, 03755));
        scene.propose(Scene.NODE1, put("d", new Content.Directory(), 03775));
        assertThat(scene.at("f").attributes().mode()).isEqualTo(0755);
        assertThat(scene.at("d").attributes().mode()).isEqualTo(03775);
        assertThatThrownBy(() -> new Attributes(04755, 0)).isInstanceOf(IllegalArgumentException.class);
    }

    private Change put(String path, Content content, int mode) {
        return new Change.Put(scene.entryPath(path), Optional.empty(), Revision.NONE, content, new Attributes(mode, 0));
    }

    private static Bytes encoded(Change change) {
        return CommandCodec.encode(
                new Command.Propose(new Proposal(new OperationId(Scene.NODE2, 1, 1), List.of(change), List.of())), 5);
    }
}

package dev.lockstep.history.edit;

import static dev.lockstep.cluster.catalog.Scene.NODE1;
import static dev.lockstep.cluster.catalog.Scene.NODE2;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.cluster.catalog.Scene;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ConflictsTest {
    private final Scene scene = new Scene();

    private Entry copyOf(String path) {
        return scene.entry(((Outcome.Copied) scene.outcome(NODE2, scene.create(path, "second"))).copy());
    }

    private Optional<Entry> original(Entry copy) {
        return scene.catalog.read(view -> Conflicts.original(view, copy));
    }

    @Test
    void copiesStillBelongToTheirOriginalsAfterTheDirectoryIsRenamed() {
        Entry visible = scene.file("conf.d/shop.conf", "first");
        Entry hidden = scene.file("conf.d/.shop.conf", "first");
        Entry ofVisible = copyOf("conf.d/shop.conf");
        Entry ofHidden = copyOf("conf.d/.shop.conf");

        scene.outcome(NODE1, scene.move(scene.at("conf.d"), "disabled"));

        assertThat(original(ofVisible)).contains(visible);
        assertThat(original(ofHidden)).contains(hidden);
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain/", "conf.d/", "app.git/refs/heads/"})
    void copyWithAShortenedNameBelongsToItsOriginal(String directory) {
        String path = directory + "\u00fc".repeat(120) + ".conf";
        Entry file = scene.file(path, "first");
        scene.file(directory + "\u00fd", "unrelated");

        assertThat(original(copyOf(path))).contains(file);
    }

    @Test
    void originalOfAShortenedNameIsNotGuessed() {
        scene.file("x".repeat(240) + "1.conf", "first");
        scene.file("x".repeat(240) + "2.conf", "first");

        assertThat(original(copyOf("x".repeat(240) + "2.conf"))).isEmpty();
    }
}

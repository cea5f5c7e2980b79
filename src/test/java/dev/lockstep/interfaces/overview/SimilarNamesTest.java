package dev.lockstep.interfaces.overview;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Entry;
import dev.lockstep.cluster.catalog.Scene;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SimilarNamesTest {
    private final Scene scene = new Scene();
    private final SimilarNames similar = new SimilarNames();

    private String search() {
        boolean _ = scene.catalog.read(view -> similar.update(view, () -> 0));
        return String.join("", similar.conditions().values());
    }

    @ParameterizedTest
    @CsvSource({"Offer, offer", "caf\u00e9, cafe\u0301"})
    void pairIsReportedWhileItIsInOneDirectory(String one, String other) {
        scene.directory("a");
        scene.file(other, "1");
        scene.file("a/" + one, "2");
        assertThat(search()).isEmpty();

        Entry second = scene.file("a/" + other, "3");
        assertThat(search()).startsWith("a/");

        scene.propose(Scene.NODE1, scene.delete(second));
        assertThat(search()).isEmpty();
    }
}

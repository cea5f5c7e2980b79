package dev.lockstep.cluster.catalog;

import static dev.lockstep.cluster.catalog.Scene.NODE1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.MemoryIndexStore;
import dev.lockstep.disk.index.Workspace;
import org.junit.jupiter.api.Test;

/// Tests the earlier trees from which `rewind` and `restore` take their attributes.
final class OldPermissionsTest {
    private final Scene scene = new Scene();

    @Test
    void treeFromBeforeTheUpgradeHasTheRepairedPermissions() {
        scene.format = 7;
        set(scene.file("key", "secret"), new Attributes(0600, 1));
        scene.file("page", "public");
        set(scene.directory("drop"), new Attributes(0777, 0));
        long moment = scene.catalog.appliedIndex();

        scene.format = 8;
        scene.outcome(NODE1, scene.delete(scene.at("key")));
        scene.outcome(NODE1, scene.delete(scene.at("page")));
        set(scene.at("drop"), new Attributes(01777, 0, "root", "root"));

        assertThat(at(moment, "key")).isEqualTo(new Attributes(0600, 1, "root", "root"));
        assertThat(at(moment, "page")).isEqualTo(Scene.PLAIN);
        assertThat(at(moment, "drop")).isEqualTo(new Attributes(01777, 0, "root", "root"));
    }

    @Test
    void treeFromAfterTheUpgradeIsAsRecorded() {
        set(scene.directory("private"), new Attributes(0700, 0));
        long moment = scene.catalog.appliedIndex();
        set(scene.at("private"), new Attributes(01777, 0));
        assertThat(at(moment, "private")).isEqualTo(new Attributes(0700, 0));
    }

    private void set(Entry entry, Attributes attributes) {
        scene.outcome(NODE1, Change.SetAttributes.between(entry.id(), entry.attributes(), attributes));
    }

    private Attributes at(long moment, String path) {
        try (Workspace.Scope scope =
                new FolderIndex(new MemoryIndexStore()).workspace().scope()) {
            return scene.catalog.walk(view -> view.before(moment, null, scope)
                    .view()
                    .find(RelativePath.of(path))
                    .orElseThrow()
                    .attributes());
        }
    }
}

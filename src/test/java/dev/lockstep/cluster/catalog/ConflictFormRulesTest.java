package dev.lockstep.cluster.catalog;

import static dev.lockstep.cluster.catalog.Scene.NODE1;
import static dev.lockstep.cluster.catalog.Scene.NODE2;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Outcome;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The form of a conflict copy's name depends on its directory.
final class ConflictFormRulesTest {
    private final Scene scene = new Scene();

    /// Lets node 2 lose a conflict, and returns the name of its copy. The fingerprint of "x" is 2d711642.
    private String copyOf(String path) {
        scene.file(path, "first");
        return nameOfCopy(scene.outcome(NODE2, scene.create(path, "x")));
    }

    private String nameOfCopy(Outcome outcome) {
        return scene.entry(((Outcome.Copied) outcome).copy()).name().toString();
    }

    @ParameterizedTest
    @CsvSource({
        "conf.d/shop.conf, .shop (conflict node2 2d711642 hidden).conf",
        "etc/sites-enabled/blog, .blog (conflict node2 2d711642 hidden)",
        "logrotate.d/nginx, nginx.conflict-node2-2d711642~",
        "conf.d/.htaccess, .htaccess (conflict node2 2d711642)",
        "conf.d/below/shop.conf, shop (conflict node2 2d711642).conf",
        "sites-available/blog, blog (conflict node2 2d711642)",
        "conf.d, conf (conflict node2 2d711642).d",
        "app.git/refs/heads/main, main.conflict-node2-2d711642",
        "app.git/refs/heads/topic.d/one, one.conflict-node2-2d711642",
        "app.git/refs/tags/v1.0, v1.0.conflict-node2-2d711642",
        "app.git/refs/heads/main.lock, main (conflict node2 2d711642).lock",
        "app.git/packed-refs, packed-refs (conflict node2 2d711642)",
        "app/.git/refs/stash, stash.conflict-node2-2d711642",
        "app/.git/logs/HEAD, HEAD.conflict-node2-2d711642",
        "app/.git/logs/refs/heads/main, main.conflict-node2-2d711642",
        "thesis/refs/heads/main, main (conflict node2 2d711642)",
    })
    void nameOfTheCopyDependsOnItsDirectory(String path, String copy) {
        assertThat(copyOf(path)).isEqualTo(copy);
    }

    @ParameterizedTest
    @CsvSource({
        "'', objects/pack",
        "bare/, objects/pack",
        ".git/modules/lib/, objects/pack",
        ".git/worktrees/w/, commondir"
    })
    void repositoryOfAnyNameIsRecognizedByItsLayout(String repository, String marker) {
        scene.file(repository + "HEAD", "ref: refs/heads/main");
        scene.file(repository + marker, "");

        assertThat(copyOf(repository + "refs/heads/main")).isEqualTo("main.conflict-node2-2d711642");
    }

    @Test
    void entriesBeforeTheRaiseOfTheFormatKeepTheOrdinaryName() {
        scene.format = 7;

        assertThat(copyOf("conf.d/shop.conf")).isEqualTo("shop (conflict node2 2d711642).conf");
        assertThat(copyOf("app.git/refs/heads/main")).isEqualTo("main (conflict node2 2d711642)");
    }

    @Test
    void symlinkGetsAHiddenCopy() {
        scene.outcome(NODE1, scene.createSymlink("sites-enabled/blog", "../sites-available/blog"));

        assertThat(nameOfCopy(scene.outcome(NODE2, scene.createSymlink("sites-enabled/blog", "x"))))
                .isEqualTo(".blog (conflict node2 2d711642 hidden)");
    }

    @Test
    void branchThatMakesWayForADirectoryOfBranchesRemainsARef() {
        Entry branch = scene.file("app.git/refs/heads/topic", "x");

        scene.outcome(NODE2, scene.create("app.git/refs/heads/topic/one", "other"));

        assertThat(scene.entry(branch.id()).name()).hasToString("topic.conflict-node2-2d711642");
    }

    @Test
    void fileThatIsMovedOntoANameInUseGetsTheFormOfItsNewDirectory() {
        scene.file("conf.d/shop.conf", "first");
        Entry moved = scene.file("draft.conf", "x");

        scene.outcome(NODE2, scene.move(moved, "conf.d/shop.conf"));

        assertThat(scene.entry(moved.id()).name()).hasToString(".shop (conflict node2 2d711642 hidden).conf");
    }

    @Test
    void conflictInsideAMoveThatFormsACycleIsOverruled() {
        scene.file("a/b/f", "first");
        Entry moved = scene.file("g", "x");
        Change move = new Change.Move(List.of(
                new Change.Relocation(scene.at("a").id(), scene.entryPath("a/b/a")),
                new Change.Relocation(moved.id(), scene.entryPath("a/b/f"))));

        assertThat(scene.outcome(NODE2, move)).isInstanceOf(Outcome.Overruled.class);
    }
}

package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.interfaces.api.LoneNode;
import dev.lockstep.interfaces.cli.client.Moment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that commands which remove files or grant access name what they have resolved, and do not guess.
final class DestructiveCommandsIT {
    private static LoneNode node;

    @TempDir
    private Path outside;

    @BeforeAll
    static void startOnExistingFiles(@TempDir Path home) throws Exception {
        Shell.in(home, "mkdir -p node1/imported; echo page > node1/imported/page");
        node = new LoneNode(home);
        node.sync();
    }

    @AfterAll
    static void stop() throws IOException {
        node.close();
    }

    @Test
    void rewindKeepsTheFirstImportButDeletesLaterFiles() throws Exception {
        Instant imported = Instant.now();
        node.write("imported/later");

        assertThat(run(5, "rewind imported --to yesterday --yes")).contains("first import, such as imported/page");
        run(0, "rewind imported --to yesterday --yes --keep-new");
        assertThat(run(0, "rewind imported --yes --to " + imported))
                .contains("the path is " + node.folder() + "/imported, and the point in time is "
                        + Moment.local(imported));
        assertThat(node.folder().resolve("imported").toFile().list()).containsExactly("page");
    }

    @Test
    void eraseAndAccessRefuseWhatTheyWouldHaveToGuess() throws Exception {
        node.write("payroll");
        node.delete("payroll");

        assertThat(run(2, "erase . --yes")).contains("write " + node.folder());
        run(2, "access add kiosks --role read --path .");
        assertThat(run(2, "erase payroll --older-than 20200101 --yes")).contains("is read as a log index");
        assertThat(node.post("/v1/erase/payroll", "{\"olderThan\":20200101,\"plan\":false,\"now\":" + node.sync() + "}")
                        .statusCode())
                .isEqualTo(400);
        assertThat(run(0, "erase payroll --older-than 2020-01-01 --yes"))
                .contains("2020-01-01 00:00:00", "Nothing was erased")
                .doesNotContain("Erased");
        assertThat(run(0, "restore payroll")).containsPattern("/payroll, and the point in time is \\d{4}-");
        assertThat(run(0, "access add kiosks --role read --path misspelt")).contains("/misspelt does not exist");
    }

    @Test
    void eraseNamesTheOtherReleasesThatHaveOrHadTheFile() throws Exception {
        Files.createSymbolicLink(node.folder().resolve("site"), Path.of("site.releases/4"));
        node.write("site.releases/1/.env", "site.releases/2/.env", "site.releases/3/other", "site.releases/4/.env");
        node.delete("site.releases/1/.env", "site.releases/1");

        assertThat(run(0, "erase site/.env --dry-run"))
                .contains("/site.releases/4/.env")
                .endsWith(":\n  site.releases/1/.env\n  site.releases/2/.env\n");
        assertThat(run(0, "erase site --dry-run")).endsWith(":\n  site.releases\n");
    }

    @Test
    void forgetDoesNotMistakeAVersionNumberForARevision() throws Exception {
        node.write("lib", "lib@1.2");
        Files.writeString(node.folder().resolve(".lockstepignore"), "lib*\n");
        node.sync();

        run(0, "forget lib@1.2");

        assertThat(node.get("/v1/list/").body()).contains("\"lib\"").doesNotContain("lib@");
    }

    @Test
    void undoRevertsOnlyTheSelectedKindOfChange() throws Exception {
        node.write("undo/a", "undo/b", "undo/deep/c", "undo/later");
        long before = node.sync();
        node.delete("undo/a", "undo/deep/c");
        Files.writeString(node.folder().resolve("undo/b"), "edited");
        node.write("undo/new");
        node.delete("undo/b");
        long after = node.sync();
        node.delete("undo/later");

        String result = node.post(
                        "/v1/rewind/undo?what=deleted&shallow=true",
                        "{\"to\":%d,\"now\":%d,\"node\":\"node1\",\"plan\":false}".formatted(before, after))
                .body();
        node.sync();

        assertThat(result).contains("\"done\":2,\"of\":2,\"left\":[]");
        assertThat(Shell.in(node.folder().resolve("undo"), "grep -r .").lines())
                .containsExactlyInAnyOrder("a:undo/a", "b:edited", "new:undo/new");
    }

    private String run(int status, String command) throws Exception {
        Shell.Ended ended = Launch.command(outside, (command + " --api " + node.address()).split(" "));
        assertThat(ended.code()).as(ended.output()).isEqualTo(status);
        return ended.output();
    }
}

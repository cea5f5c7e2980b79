package dev.lockstep.cluster.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Precedence;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.disk.state.CheckedFile;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.Machine;
import dev.lockstep.disk.state.NodeHome;
import dev.lockstep.it.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class FolderTopTest {
    private static final int DAEMON = 1;

    private final List<String> told = new ArrayList<>();

    @TempDir
    private Path directory;

    @BeforeAll
    static void requireRoot() throws IOException {
        assumeTrue(Machine.real().user() == 0, "only root may change owners");
    }

    private NodeHome home(String name) {
        return new NodeHome(new NodeId(name), directory.resolve(name), directory.resolve(name + "-state"));
    }

    /// Makes a directory, and runs the script in it.
    private FolderTop top(String name, boolean isCreated, int nodeUser, String script) throws Exception {
        Files.createDirectory(home(name).state());
        Shell.in(Files.createDirectory(home(name).folder()), "chmod 755 .; " + script);
        return new FolderTop(home(name), isCreated, nodeUser, told::add);
    }

    private FolderTop existing(String name, String script) throws Exception {
        return top(name, false, 0, script);
    }

    private FolderTop created(String name) throws Exception {
        return top(name, true, 0, "true");
    }

    private static List<Wire.Top> of(FolderTop... tops) {
        return List.of(tops).stream().map(top -> top.introduce().orElseThrow()).toList();
    }

    private String shown(String name) throws Exception {
        return Shell.in(directory, "stat -c '%u:%g %a' " + name).strip();
    }

    private String lists(String name) throws Exception {
        return Shell.in(directory.resolve(name), "getfacl .");
    }

    private static Wire.Top ofStrangers() {
        return Wire.Top.newBuilder()
                .setOwner("no-such-user")
                .setGroup("no-such-group")
                .setDirectoryBits(02000)
                .setLists("u::rwx,g::rwx,o::-")
                .build();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "chmod 700 .",
                "chmod 711 .",
                "chmod 1777 .",
                "chown games:www-data .; chmod 750 .",
                "chgrp games .; chmod 2770 .",
                "chown 987654:987654 .; chmod 700 .",
                "chmod 700 .; setfacl -m u:games:rx,g:www-data:x,g:root:r,d:g:games:rwx .",
                "chmod 700 .; seq -f u:%.0f:rx 70001 70040 | setfacl -M - ."
            })
    void createdDirectoryGetsTheOwnerAndPermissionsOfTheCluster(String script) throws Exception {
        top("new", true, 0, "setfacl -m u:daemon:rwx,d:u:daemon:rwx .").adopt(of(existing("first", script)));

        assertThat(lists("new")).isEqualTo(lists("first"));
        assertThat(told).isEmpty();
    }

    @Test
    void createdDirectoryFollowsTheMostPrivateServer() throws Exception {
        created("new").adopt(of(existing("opened", "true"), existing("first", "chmod 700 .")));

        assertThat(shown("new")).isEqualTo("0:0 700");
    }

    @Test
    void moreOpenDirectoryIsNarrowedWithAMessage() throws Exception {
        existing("new", "setfacl -m u:daemon:rwx .").adopt(of(existing("first", "chgrp games .; chmod 750 .")));

        assertThat(lists("new")).isEqualTo(lists("first"));
        assertThat(told).singleElement().asString().contains("narrowed", "775 with an ACL to root:games 750");
    }

    @Test
    void morePrivateDirectoryIsLeftAlone() throws Exception {
        existing("new", "chmod 700 .").adopt(of(existing("first", "chown games .")));

        assertThat(shown("new")).isEqualTo("0:0 700");
        assertThat(told).isEmpty();
    }

    @Test
    void nodeKeepsTheDirectoryThatItOwns() throws Exception {
        top("new", false, DAEMON, "chown daemon .").adopt(of(existing("first", "chmod 700 .")));

        assertThat(shown("new")).isEqualTo("1:0 700");
    }

    @Test
    void unknownAccountsGoToAnUnusedIdOrToTheNodeButNotToRoot() throws Exception {
        created("privileged").adopt(List.of(ofStrangers()));
        top("service", true, DAEMON, "true").adopt(List.of(ofStrangers()));

        assertThat(shown("privileged")).isEqualTo("65527:65527 700");
        assertThat(shown("service")).isEqualTo("1:65527 700");
        assertThat(told).hasSize(2).allMatch(line -> line.contains("should be no-such-user:no-such-group 2770"));
    }

    @Test
    void substituteIsNotReportedUnlessAnAdministratorChangesTheDirectory() throws Exception {
        FolderTop top = created("new");
        top.adopt(List.of(ofStrangers()));
        assertThat(top.correct()).isPresent();
        assertThat(top.describe()).contains(ofStrangers());

        Shell.in(directory, "chown games new");

        assertThat(top.correct()).isEmpty();
        assertThat(top.describe().map(Wire.Top::getOwner)).contains("games");
    }

    @Test
    void substituteIsCorrectedOnceTheAccountExists() throws Exception {
        FolderTop top = created("new");
        top.adopt(List.of(ofStrangers()));
        // A test cannot create accounts, so the record is changed to accounts that exist.
        Path state = home("new").state();
        Wire.Top known =
                ofStrangers().toBuilder().setOwner("daemon").setGroup("daemon").build();
        String record = CheckedFile.read(state, "top").orElseThrow();
        CheckedFile.write(
                new DurableFiles(), state, "top", record.replace(TopCodec.word(ofStrangers()), TopCodec.word(known)));

        var _ = top.correct();

        assertThat(shown("new")).isEqualTo("1:1 2770");
        assertThat(top.correct()).isEmpty();
    }

    @Test
    void clusterThatReplicatesNumbersSendsNumbers() throws Exception {
        FolderTop first = existing("first", "chown daemon:daemon .; chmod 750 .");
        first.describeByNumber(() -> true);
        created("new").adopt(of(first));

        assertThat(first.describe().map(Wire.Top::getOwner)).contains("+1");
        assertThat(shown("new")).isEqualTo("1:1 750");
    }

    @Test
    void joinThroughAnOlderVersionWarns() throws Exception {
        created("new").adopt(List.of());

        assertThat(shown("new")).isEqualTo("0:0 755");
        assertThat(told).singleElement().asString().startsWith("warning: no server has reported");
    }

    @Test
    void witnessDescribesNothing() throws Exception {
        FolderTop top = created("witness");
        new JoinTerms(JoinTerms.Duty.WITNESS, Precedence.LOG).write(home("witness"));

        assertThat(top.describe()).isEmpty();
    }

    @Test
    void founderWithFilesDecidesForEmptyDirectories() throws Exception {
        FolderTop files = existing("files", "chown daemon:daemon .; chmod 750 .; touch file");
        FolderTop empty = existing("empty", "chmod 700 .");
        FolderTop made = created("made");

        made.agreeWith(of(empty, files));
        empty.agreeWith(of(made, files));
        files.agreeWith(of(made, empty));

        assertThat(List.of(shown("files"), shown("empty"), shown("made")))
                .containsExactly("1:1 750", "0:0 700", "1:1 750");
    }
}

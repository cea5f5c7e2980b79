package dev.lockstep.cluster.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.consensus.NodeKey;
import dev.lockstep.cluster.members.setup.Joining;
import dev.lockstep.disk.state.DamagedFile;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.NodeHome;
import dev.lockstep.disk.state.StartRefused;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JoiningTest {
    private static final Address HERE = new Address("10.0.0.1", 8001);

    @TempDir
    private Path directory;

    private NodeHome home() {
        return new NodeHome(new NodeId("server1"), directory.resolve("folder"), directory.resolve("state"));
    }

    @Test
    void keyFileIsPrivateAndCertificateIsSelfSigned() throws Exception {
        Files.createDirectories(home().state());
        NodeKey made = KeyFile.readOrMake(new DurableFiles(), home().state());
        assertThat(KeyFile.read(home().state()).map(NodeKey::store)).contains(made.store());
        made.certificate().verify(made.certificate().getPublicKey());
        made.certificate().checkValidity();
        Path file = home().state().resolve("keys/node.p12");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");
        Files.writeString(file, "something else");
        assertThatThrownBy(() -> KeyFile.read(home().state()))
                .isInstanceOf(DamagedFile.class)
                .hasMessageContaining("members replace");
    }

    @Test
    void singleNodeClusterCannotBeCreatedTwice() throws IOException, StartRefused {
        try (Joining founding = new Joining(home(), HERE, HERE)) {
            founding.found();
        }
        LocalStore own = LocalStore.open(home(), new DurableFiles());
        assertThat(own.member().self().store()).isEqualTo(own.id());
        assertThat(own.member().isJoiner()).isFalse();
        assertThatThrownBy(() -> new Joining(home(), HERE, HERE))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("lockstep node");
    }

    @Test
    void abortedSetupRemovesTheNewlyCreatedDirectories() throws IOException, StartRefused {
        NodeHome deep = new NodeHome(home().node(), directory.resolve("folder"), directory.resolve(".lockstep/folder"));
        try (Joining refused = new Joining(deep, HERE, HERE)) {
            assertThat(deep.state().resolve("keys/node.p12")).exists();
            assertThat(refused.store().isKey()).isTrue();
        }
        assertThat(directory).isEmptyDirectory();

        try (Joining _ = new Joining(deep, HERE, HERE)) {
            Files.writeString(deep.folder().resolve("meanwhile"), "by somebody else");
        }
        assertThat(directory).isDirectoryNotContaining("glob:**/.lockstep");
        assertThat(deep.folder().resolve("meanwhile")).hasContent("by somebody else");
    }

    /// The creation of a cluster is undone if the cluster's first node cannot start.
    @Test
    void undoingClusterCreationKeepsUserFiles() throws IOException, StartRefused {
        Joining founding = new Joining(home(), HERE, HERE);
        try (founding) {
            founding.found();
        }
        founding.takeBack();
        assertThat(directory).isEmptyDirectory();

        Path file = Files.writeString(Files.createDirectory(home().folder()).resolve("mine"), "of the user");
        Joining again = new Joining(home(), HERE, HERE);
        try (again) {
            again.found();
        }
        again.takeBack();
        assertThat(file).hasContent("of the user");
        assertThat(home().state()).doesNotExist();
        assertThat(FolderMarker.read(home().folder())).isEmpty();
    }

    @Test
    void loopbackAddressIsAllowedOnlyForMembersOnTheSameMachine() throws Exception {
        Address inside = new Address("127.0.0.1", 8001);
        OwnAddress.requireOutside(inside);
        OwnAddress.requireReachable(inside, new Address("127.0.0.2", 8001));
        assertThatThrownBy(() -> OwnAddress.requireReachable(inside, HERE))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("which is a loopback address");
    }

    @Test
    void folderOfAnotherClusterIsRefused() throws IOException, StartRefused {
        try (Joining founding = new Joining(home(), HERE, HERE)) {
            founding.found();
        }
        NodeHome other = new NodeHome(home().node(), home().folder(), directory.resolve("other"));
        assertThatThrownBy(() -> new Joining(other, HERE, HERE))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("belongs to cluster")
                .hasMessageContaining(home().state().toString());
    }

    /// A user who removes the state directory should not have to know that the folder also has a marker.
    @Test
    void folderCanBeReusedAfterTheStateDirectoryIsRemoved() throws IOException, StartRefused {
        try (Joining founding = new Joining(home(), HERE, HERE)) {
            founding.found();
        }
        Files.move(home().state(), directory.resolve("removed"));
        NodeHome copied = new NodeHome(new NodeId("server2"), home().folder(), home().state());
        try (Joining founding = new Joining(copied, HERE, HERE)) {
            founding.found();
        }
        assertThat(FolderMarker.read(home().folder()).map(FolderMarker::node)).contains(copied.node());
        assertThat(LocalStore.open(copied, new DurableFiles()).member().self().node())
                .isEqualTo(copied.node());
    }

    @Test
    void nodeDoesNotStartIfItsPrivateKeyIsMissing() throws IOException, StartRefused {
        try (Joining founding = new Joining(home(), HERE, HERE)) {
            founding.found();
        }
        Files.delete(home().state().resolve("keys/node.p12"));
        assertThatThrownBy(() -> LocalStore.open(home(), new DurableFiles()))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("members replace server1");
    }

    @Test
    void invitationTokenSurvivesARoundTripThroughText() {
        Invitation made = Invitation.by(new StoreId("a".repeat(32)));
        assertThat(Invitation.parse(made.toString())).isEqualTo(made);
        assertThatThrownBy(() -> Invitation.parse("3f9c"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("lockstep invite");
    }
}

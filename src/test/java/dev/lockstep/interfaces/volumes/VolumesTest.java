package dev.lockstep.interfaces.volumes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class VolumesTest {
    private static final VolumeName NAME = new VolumeName("uploads");

    private final Path home;
    private final ModelCluster cluster;
    private final Volumes here;
    private final Mounts there;

    VolumesTest(@TempDir Path home) throws IOException {
        this.home = home;
        cluster = new ModelCluster(new Random(1), home);
        here = new Volumes(cluster.node("web1"));
        there = startThere("run");
        here.create(NAME, Map.of("claim", "one"));
    }

    private Mounts startThere(String local) {
        return new Mounts(new Volumes(cluster.node("web2")), home.resolve(local));
    }

    private Path mount(boolean mayBeStale) throws IOException {
        return there.acquire(NAME, "id", "container web", Duration.ZERO, mayBeStale);
    }

    private Volume volume() throws IOException {
        return here.find(NAME).orElseThrow();
    }

    @Test
    void volumeIsReleasedByARebootButNotByADriverRestart() throws IOException {
        assertThat(mount(false)).isEqualTo(home.resolve("volumes/uploads"));
        startThere("run").reconcile();
        assertThatThrownBy(() -> here.remove(NAME))
                .hasMessage(
                        "the volume uploads is used by container web on web2: stop the containers that use it first");

        startThere("run-after-a-reboot").reconcile();
        here.remove(NAME);
        assertThat(volume().state()).isEqualTo(Volume.State.REMOVED);
    }

    @Test
    void volumeCanBeRemovedIfOnlyAFormerMemberHasItMounted() throws IOException {
        mount(false);
        cluster.members.remove("web2");
        here.remove(NAME);
        assertThat(cluster.has(NAME.path())).isFalse();
    }

    @Test
    void mountingAVolumeNeedsAQuorumUnlessStaleFilesAreAllowed() throws IOException {
        cluster.hasMajority = false;
        assertThatThrownBy(() -> mount(true))
                .as("the volume's directory is not on this machine")
                .hasMessageContaining("majority");
        Files.createDirectories(home.resolve(NAME.path()));
        assertThatThrownBy(() -> mount(false)).hasMessageContaining("majority");
        assertThat(there.held()).isEmpty();

        mount(true);
        cluster.hasMajority = true;
        there.reconcile();
        assertThat(volume().uses()).containsExactly(new Volume.Use("web2", "id", "container web"));
    }

    @Test
    void mountedVolumeRemainsInUseIfASecondMountFails() throws IOException {
        mount(false);
        cluster.hasMajority = false;
        assertThatThrownBy(() -> mount(false)).isInstanceOf(VolumeRefused.class);
        assertThat(there.held()).hasSize(1);
    }

    @Test
    void removedVolumeCanBeRestoredWithItsFiles() throws IOException {
        cluster.save(NAME.path() + "/photo");
        here.remove(NAME);
        assertThatThrownBy(() -> mount(false)).hasMessageContaining("lockstep volumes restore uploads");
        here.restore(NAME);
        assertThat(cluster.files(NAME.path())).containsExactly(NAME.path() + "/photo");
        assertThat(volume().labels()).containsEntry("claim", "one");

        here.remove(NAME);
        here.create(NAME, Map.of());
        assertThat(cluster.files(NAME.path())).isEmpty();
        assertThat(volume().labels()).isEmpty();
    }

    @Test
    void directoryOfAllVolumesIsPrivate() {
        assertThat(cluster.isPrivate("volumes")).isTrue();
    }

    @Test
    void volumeThatDoesNotFitOnThisDiskCanBeRemoved() throws IOException {
        cluster.save(NAME.path() + "/film");
        cluster.isDiskFull = true;
        here.remove(NAME);
        assertThat(cluster.has(NAME.path())).isFalse();
        cluster.isDiskFull = false;
        here.restore(NAME);
        assertThat(cluster.files(NAME.path())).containsExactly(NAME.path() + "/film");
    }

    @Test
    void socketsAreDeletedWithTheirVolumeButIgnoredFilesAreKept() throws IOException {
        Path socket =
                Files.createDirectories(home.resolve(NAME.path() + "/run")).resolve("s");
        try (ServerSocketChannel listening = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            listening.bind(UnixDomainSocketAddress.of(socket));
        }
        Path ignored = Files.writeString(home.resolve(NAME.path() + "/notes.swp"), "never replicated");
        there.reconcile();
        assertThat(socket).exists();
        here.remove(NAME);
        there.reconcile();
        assertThat(socket.getParent()).doesNotExist();
        assertThat(ignored).exists();
    }

    @FunctionalInterface
    private interface Operation {
        void run() throws IOException;
    }

    /// Starts the operation `stalled`, and pauses it at one of the points where `ModelCluster` allows a thread
    /// switch. The parameter `point` selects that point by number. During the pause, runs the operation `between`
    /// to completion.
    ///
    /// @return false if `stalled` finished before it reached that point
    private boolean interleave(int point, Operation stalled, Operation between) throws IOException {
        AtomicInteger passed = new AtomicInteger();
        cluster.pause = () -> {
            if (passed.getAndIncrement() == point) {
                assertThatCode(between::run).doesNotThrowAnyException();
            }
        };
        try {
            stalled.run();
        } catch (VolumeRefused inUse) {
            assertThat(inUse.reason()).isEqualTo(VolumeRefused.Reason.IN_USE);
        }
        cluster.pause = () -> {};
        return passed.get() > point;
    }

    @Test
    void slowVolumeRemovalDoesNotDeleteARecreatedVolume() throws IOException {
        Operation again = () -> {
            here.remove(NAME);
            here.create(NAME, Map.of());
            mount(false);
        };
        for (int point = 0; interleave(point, () -> here.remove(NAME), again); point++) {
            assertThat(cluster.has(NAME.path())).as("point %d", point).isTrue();
            there.release(NAME, "id");
            there.reconcile();
        }
    }

    @Test
    void volumeStaysInUseIfAMountRacesAnUnmount() throws IOException {
        mount(false);
        there.release(NAME, "id");
        for (int point = 0; interleave(point, there::reconcile, () -> mount(false)); point++) {
            assertThat(volume().uses()).as("point %d", point).hasSize(1);
            there.release(NAME, "id");
        }
    }

    @Test
    void volumesCannotBeNested() throws IOException {
        assertThatThrownBy(() -> here.create(new VolumeName("uploads/claim"), Map.of()))
                .hasMessageContaining("share a directory with the volume uploads");
        here.create(new VolumeName("shop/claim"), Map.of());
        assertThatThrownBy(() -> here.create(new VolumeName("shop"), Map.of())).hasMessageContaining("shop/claim");
        assertThat(here.list()).extracting(one -> one.name().text()).containsExactly("shop/claim", "uploads");
    }

    @Test
    void removedVolumeCannotBeRestoredIfItWouldContainAnotherVolume() throws IOException {
        here.remove(NAME);
        here.create(new VolumeName("uploads/claim"), Map.of());
        assertThatThrownBy(() -> here.restore(NAME)).hasMessageContaining("with the volume uploads/claim");
        assertThat(volume().state()).isEqualTo(Volume.State.REMOVED);
    }

    @Test
    void damagedMetadataOfOneVolumeDoesNotAffectOtherVolumes() throws IOException {
        cluster.put("volumes/.records/logs.json", false, "{\"state\": ");
        assertThat(here.list()).extracting(Volume::name).containsExactly(NAME);
        assertThatThrownBy(() -> here.remove(new VolumeName("logs")))
                .hasMessageEndingWith("damaged: run lockstep restore volumes/.records/logs.json");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "..", ".records", "a/../b", "a/b/c", "/a", "a/", "a b", "a\n"})
    void invalidOrPathTraversingVolumeNameIsRejected(String text) {
        assertThatThrownBy(() -> new VolumeName(text)).hasMessageStartingWith("invalid volume name");
    }
}

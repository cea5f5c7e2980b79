package dev.lockstep.cluster.members.setup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.members.setup.BootstrapScene.Machine;
import dev.lockstep.effort.Effort;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

final class BootstrapTest {
    /// The number of rounds to run, which is enough for several attempts by each machine.
    private static final int ROUNDS = 150;

    @TempDir
    private Path home;

    static IntStream seeds() {
        return IntStream.range(0, Effort.of(5, 50, 2000));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2, 3})
    void foundersNarrowTheirFoldersToThePrivateFolderOfAnyListedMachine(int withFiles) throws Exception {
        try (BootstrapScene scene = new BootstrapScene(home, 4, 4)) {
            Path original = scene.machines.get(withFiles).folder();
            Files.writeString(original.resolve("salaries"), "private");
            Files.setPosixFilePermissions(original, PosixFilePermissions.fromString("rwx------"));

            scene.run(ROUNDS);

            for (Machine founder : scene.machines.subList(0, 3)) {
                assertThat(founder.isMember()).isTrue();
                assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(founder.folder())))
                        .isEqualTo("rwx------");
            }
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void fiveMachinesFormOneClusterDespitePartitionsKillsAndALostDisk(int seed) throws Exception {
        Random random = new Random(seed * 0x9E3779B97F4A7C15L);
        try (BootstrapScene scene = new BootstrapScene(home, 5, 3 + random.nextInt(3))) {
            boolean mayLoseDisk = true;
            for (int burst = 0; burst < 150; burst++) {
                Machine machine = scene.machines.get(random.nextInt(5));
                int fault = random.nextInt(100);
                machine.isCutOff = fault < 5;
                if (fault >= 95) {
                    machine.kill();
                } else if (mayLoseDisk && (fault == 94 || (machine.isMember() && fault > 60))) {
                    machine.loseDisk();
                    mayLoseDisk = false;
                }
                for (int steps = random.nextInt(25); steps > 0; steps--) {
                    machine.step();
                    assertThat(scene.clusters()).hasSizeLessThan(2);
                }
            }
            scene.machines.forEach(machine -> machine.isCutOff = false);
            scene.run(ROUNDS);
            assertOneCluster(scene);
        }
    }

    @Test
    void wipingTheFirstMachineDuringBootstrapCreatesNoSecondCluster() throws Exception {
        try (BootstrapScene scene = new BootstrapScene(home, 3, 3)) {
            Machine first = scene.machines.get(0);
            Machine second = scene.machines.get(1);
            scene.run(1);
            becomeMember(first);
            while (!second.hasHeardMember) {
                second.step();
            }
            first.loseDisk();
            becomeMember(first);
            scene.run(ROUNDS);
            assertOneCluster(scene);
        }
    }

    @Test
    void wipedMachinesCreateNoClusterWhileAMemberIsUnreachable() throws Exception {
        try (BootstrapScene scene = new BootstrapScene(home, 3, 3)) {
            scene.run(ROUNDS);
            scene.machines.get(0).loseDisk();
            scene.machines.get(1).loseDisk();
            scene.machines.get(2).isCutOff = true;
            scene.run(ROUNDS);
            assertThat(scene.machines).map(Machine::isMember).containsExactly(false, false, true);
            assertThat(scene.machines.getFirst().told).contains("10.0.0.3:8001");
        }
    }

    @Test
    void clusterCreationWaitsForEveryListedMachine() throws Exception {
        try (BootstrapScene scene = new BootstrapScene(home, 4, 4)) {
            scene.machines.getLast().isCutOff = true;
            assertWaiting(scene, "10.0.0.4:8001");
        }
    }

    @Test
    void clusterIsNotCreatedIfAFolderBelongedToAnotherCluster() throws Exception {
        try (BootstrapScene scene = new BootstrapScene(home, 3, 3)) {
            scene.machines.getLast().markedFor = Optional.of(new UUID(1, 2));
            assertWaiting(scene, "the folder of web3 previously belonged to a cluster");
        }
    }

    @Test
    void machineCannotJoinWithAFolderOfAnotherCluster() throws Exception {
        try (BootstrapScene scene = new BootstrapScene(home, 4, 3)) {
            Machine last = scene.machines.getLast();
            last.markedFor = Optional.of(new UUID(1, 2));
            scene.run(ROUNDS);
            assertThat(last.isMember()).isFalse();
            assertThat(last.told).contains("correct --folder or --with");
        }
    }

    @Test
    void machineWithADifferentSecretIsRefused() throws Exception {
        try (BootstrapScene scene = new BootstrapScene(home, 3, 3)) {
            scene.machines.getLast().secret = new Secret(Files.writeString(home.resolve("other"), "o".repeat(32)));
            assertWaiting(scene, "no secret in common");
        }
    }

    @Test
    void noClusterIsCreatedIfMachinesAreGivenDifferentHostLists() throws Exception {
        try (BootstrapScene scene = new BootstrapScene(home, 3, 3)) {
            Machine last = scene.machines.getLast();
            last.listed = new Bootstrap.Listed("another list", last.listed.addresses(), false, 0);
            assertWaiting(scene, "web3 was given --with another list");
        }
    }

    /// The name server gives the first three machines only their own addresses, and likewise the last three.
    @Test
    void expectOptionPreventsTwoClustersIfANameResolvesDifferently() throws Exception {
        try (BootstrapScene scene = new BootstrapScene(home, 6, 6)) {
            List<Address> all = scene.machines.getFirst().listed.addresses().get();
            for (int i = 0; i < all.size(); i++) {
                List<Address> half = all.subList(i / 3 * 3, i / 3 * 3 + 3);
                scene.machines.get(i).listed = new Bootstrap.Listed("web", () -> half, false, 6);
            }
            assertWaiting(scene, "3 of the 6 expected machines");
        }
    }

    @Test
    void expectOptionCreatesOneClusterIfANameResolvesToRandomAddresses() throws Exception {
        try (BootstrapScene scene = new BootstrapScene(home, 6, 6)) {
            List<Address> all =
                    new ArrayList<>(scene.machines.getFirst().listed.addresses().get());
            Random random = new Random(11);
            Bootstrap.Listed partial = new Bootstrap.Listed(
                    "web",
                    () -> {
                        Collections.shuffle(all, random);
                        return List.copyOf(all.subList(0, 3));
                    },
                    false,
                    6);
            scene.machines.forEach(machine -> machine.listed = partial);
            scene.run(5 * ROUNDS);
            assertThat(scene.clusters()).hasSize(1);
        }
    }

    @Test
    void noClusterIsCreatedIfAllMachinesUseTheJoinOnlyOption() throws Exception {
        try (BootstrapScene scene = new BootstrapScene(home, 3, 3)) {
            Bootstrap.Listed usual = scene.machines.getFirst().listed;
            Bootstrap.Listed joining = new Bootstrap.Listed(usual.text(), usual.addresses(), true, 0);
            scene.machines.forEach(machine -> machine.listed = joining);
            assertWaiting(scene, "waiting for a member among the list");
        }
    }

    @Test
    void joinOnlyOptionPreventsAMachineFromCreatingTheCluster() throws Exception {
        try (BootstrapScene scene = new BootstrapScene(home, 3, 3)) {
            Machine last = scene.machines.getLast();
            last.listed = new Bootstrap.Listed(last.listed.text(), last.listed.addresses(), true, 0);
            assertWaiting(scene, "web3 was given --with the list --join-only");
        }
    }

    @Test
    void noClusterIsCreatedIfTwoMachinesHaveTheSameName() throws Exception {
        try (BootstrapScene scene = new BootstrapScene(home, 3, 3)) {
            scene.machines.getLast().name = new NodeId("web1");
            assertWaiting(scene, "two machines are called web1");
        }
    }

    @Test
    void machineListedTwiceCountsAsOneFoundingMember() throws Exception {
        try (BootstrapScene scene = new BootstrapScene(home, 2, 2)) {
            for (Machine machine : scene.machines) {
                var two = machine.listed.addresses().get();
                machine.listed =
                        new Bootstrap.Listed("a,b,b", () -> List.of(two.get(0), two.get(1), two.get(1)), false, 0);
            }
            assertWaiting(scene, "needs 3 machines, but --with a,b,b lists fewer");
        }
    }

    private static void becomeMember(Machine machine) throws InterruptedException {
        for (int step = 0; step < ROUNDS && !machine.isMember(); step++) {
            machine.step();
        }
        assertThat(machine.isMember()).as(machine.told).isTrue();
    }

    private static void assertOneCluster(BootstrapScene scene) {
        assertThat(scene.machines)
                .allSatisfy(one -> assertThat(one.isMember()).as(one.told).isTrue());
        assertThat(scene.clusters()).hasSize(1);
    }

    private static void assertWaiting(BootstrapScene scene, String reason) throws InterruptedException {
        scene.run(ROUNDS);
        assertThat(scene.clusters()).isEmpty();
        assertThat(scene.machines.getFirst().told).contains(reason);
    }
}

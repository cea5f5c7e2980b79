package dev.lockstep.interfaces.volumes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.effort.Effort;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Three machines concurrently create, mount, remove and restore one volume on a [ModelCluster]. The random seed
/// decides which request runs next, and stalls some threads for a long time.
final class VolumesSimulationTest {
    private static final VolumeName NAME = new VolumeName("uploads");
    private static final int STEPS = 1500;

    @TempDir
    private Path home;

    @Test
    void mountedVolumeIsNeverDeleted() throws Exception {
        int mounts = 0;
        int deletions = 0;
        for (int seed = 0; seed < Effort.of(40, 80, 5000); seed++) {
            Scene scene = new Scene(new Random(seed * 0x9E3779B97F4A7C15L), home.resolve("seed" + seed));
            scene.play();
            assertThat(scene.violations).as("seed %d", seed).isEmpty();
            mounts += scene.mounts;
            deletions += scene.deletions;
        }
        assertThat(mounts).isGreaterThan(100);
        assertThat(deletions).isGreaterThan(100);
    }

    @FunctionalInterface
    private interface Operation {
        void run() throws IOException;
    }

    private static final class Scene {
        final List<String> violations = new ArrayList<>();
        int mounts;
        int deletions;

        private final Random random;
        private final ModelCluster cluster;
        private final List<Mounts> machines = new ArrayList<>();
        private final List<Actor> actors = new ArrayList<>();
        private final Semaphore paused = new Semaphore(0);
        private @Nullable Actor current;
        private int running;
        private boolean isEnding;

        Scene(Random random, Path home) {
            this.random = random;
            this.cluster = new ModelCluster(random, home);
            for (String name : List.of("web1", "web2", "web3")) {
                Volumes volumes = new Volumes(cluster.node(name));
                Mounts local = new Mounts(volumes, home.resolve(name));
                machines.add(local);
                actors.add(new Actor(() -> runContainer(local)));
                actors.add(new Actor(local::reconcile));
                actors.add(new Actor(() -> administer(volumes)));
            }
            cluster.deleting = path -> {
                deletions++;
                if (running > 0) {
                    violations.add(path + " was deleted while a container was using the volume");
                }
            };
        }

        private void runContainer(Mounts local) throws IOException {
            for (int idle = random.nextInt(40); idle > 0; idle--) {
                pause();
            }
            // Docker reuses the mount id when it restarts a container.
            var _ = local.acquire(NAME, "only", "a container", Duration.ZERO, false);
            running++;
            if (!cluster.has(NAME.path())) {
                violations.add("the volume directory of a running container is missing");
            }
            for (int steps = random.nextInt(6); steps > 0; steps--) {
                if (random.nextBoolean()) {
                    cluster.save(NAME.path() + "/" + mounts + "-" + steps);
                }
                pause();
            }
            mounts++;
            running--;
            local.release(NAME, "only");
        }

        private void administer(Volumes volumes) throws IOException {
            switch (random.nextInt(4)) {
                case 0 -> volumes.create(NAME, Map.of());
                case 1 -> volumes.restore(NAME);
                default -> volumes.remove(NAME);
            }
        }

        void play() throws IOException {
            cluster.failingPercent = 1 + random.nextInt(8);
            cluster.pause = this::pause;
            for (int step = 0; step < STEPS; step++) {
                Actor actor = actors.get(random.nextInt(actors.size()));
                if (random.nextInt(60) == 0) {
                    actor.stalledUntil = step + random.nextInt(400);
                } else if (random.nextInt(40) == 0) {
                    cluster.catchUpOnce();
                } else if (actor.stalledUntil <= step) {
                    actor.step();
                }
            }
            isEnding = true;
            for (Actor actor : actors) {
                while (!actor.hasEnded) {
                    actor.step();
                }
            }
            cluster.pause = () -> {};
            removeAndRestore();
        }

        /// Removes and restores the volume without concurrent actors. Requests still fail, so each operation is
        /// retried.
        private void removeAndRestore() throws IOException {
            Volumes volumes = new Volumes(cluster.node("web1"));
            cluster.catchUp();
            cluster.failingPercent = 0;
            volumes.create(NAME, Map.of());
            for (Mounts local : machines) {
                local.reconcile();
            }
            cluster.save(NAME.path() + "/last");
            Set<String> files = cluster.files(NAME.path());
            cluster.failingPercent = 15;
            repeat(() -> volumes.remove(NAME));
            if (cluster.has(NAME.path())) {
                violations.add("the removal did not delete " + cluster.files(NAME.path()));
            }
            repeat(() -> volumes.restore(NAME));
            cluster.catchUp();
            if (!cluster.files(NAME.path()).equals(files)) {
                violations.add(files + " were restored as " + cluster.files(NAME.path()));
            }
        }

        private void repeat(Operation operation) throws VolumeRefused {
            while (true) {
                try {
                    operation.run();
                    return;
                } catch (VolumeRefused refused) {
                    throw refused;
                } catch (IOException lost) {
                    // The request failed, so the loop retries the operation.
                }
            }
        }

        private void pause() {
            Actor actor = Objects.requireNonNull(current);
            paused.release();
            actor.turn.acquireUninterruptibly();
        }

        /// Repeats one operation on a separate thread. The thread makes progress only during a call of [#step].
        private final class Actor {
            final Semaphore turn = new Semaphore(0);
            int stalledUntil;
            boolean hasEnded;

            Actor(Operation operation) {
                Thread.ofVirtual().start(() -> live(operation));
            }

            void step() {
                current = this;
                turn.release();
                paused.acquireUninterruptibly();
            }

            private void live(Operation operation) {
                turn.acquireUninterruptibly();
                try {
                    while (!isEnding) {
                        try {
                            operation.run();
                        } catch (IOException refusedOrLost) {
                            // Refused and lost requests are both expected in this simulation.
                        }
                        pause();
                    }
                } catch (RuntimeException defect) {
                    violations.add(defect.toString());
                } finally {
                    hasEnded = true;
                    paused.release();
                }
            }
        }
    }
}

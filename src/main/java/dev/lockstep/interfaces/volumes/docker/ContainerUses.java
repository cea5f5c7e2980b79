package dev.lockstep.interfaces.volumes.docker;

import dev.lockstep.interfaces.volumes.Mounts;
import dev.lockstep.interfaces.volumes.Mounts.Held;
import dev.lockstep.interfaces.volumes.VolumeName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Keeps the recorded volume mounts of this machine consistent with the containers that are running on the
/// machine. The code calls a recorded mount a "use".
///
/// Counting the mount and unmount calls of the Docker engine is not enough. These calls do not name the
/// container, `docker cp` reuses a mount id, and an engine that was killed never unmounts. A mount call therefore
/// records only a provisional mount. Once a container has mounted the directory, the provisional mount is
/// replaced with a mount that names the container. That mount remains recorded until the container stops. No
/// method of this class waits for the node. Thread-safe.
final class ContainerUses {
    private static final String CONTAINER = "container-";
    /// The longest expected time between a mount call and the start of its container on a busy machine.
    private static final Duration START_MAX = Duration.ofSeconds(10);

    private final Mounts mounts;
    private final RunningContainers containers;
    private final Supplier<Optional<Path>> folder;
    /// The ids of the mount calls that have not been answered yet. Guarded by `this`.
    private final Set<String> unanswered = new HashSet<>();

    /// The mounts of recently discovered containers that have not been matched with a mount call from Docker yet;
    /// see [#replaceProvisional]. Guarded by `this`.
    private final Set<Held> unmatched = new HashSet<>();

    private final AtomicBoolean hasChanged = new AtomicBoolean();
    private volatile long lastMountNanos = System.nanoTime();

    ContainerUses(Mounts mounts, RunningContainers containers, Supplier<Optional<Path>> folder) {
        this.mounts = mounts;
        this.containers = containers;
        this.folder = folder;
    }

    /// Marks a mount call from Docker as in progress. Such a call records a provisional mount. That mount is not
    /// matched with a running container until [#endMount] is called.
    synchronized void beginMount(String id) {
        unanswered.add(id);
    }

    synchronized void endMount(String id) {
        unanswered.remove(id);
        lastMountNanos = System.nanoTime();
        hasChanged.set(true);
    }

    synchronized void unmount(VolumeName name, String id) throws IOException {
        compare();
        release(name, id);
    }

    /// Removes the provisional mounts of the selected volumes. These are the mounts that Docker has requested,
    /// but whose containers are not running yet. Call this when it is certain that Docker will not start these
    /// containers.
    synchronized void abandon(Predicate<VolumeName> volumes) throws IOException {
        compare();
        for (Held use : provisional()) {
            if (volumes.test(use.name())) {
                release(use.name(), use.id());
            }
        }
    }

    synchronized boolean isContainerExpected() throws IOException {
        return System.nanoTime() - lastMountNanos < START_MAX.toNanos()
                && !provisional().isEmpty();
    }

    /// Returns whether the list of recorded mounts may have changed since the last call of this method.
    boolean takeChange() {
        return hasChanged.getAndSet(false);
    }

    /// Compares the recorded mounts with the running containers (anti-entropy). Records the missing mounts of
    /// running containers, and removes the mounts of containers that have stopped.
    synchronized void compare() throws IOException {
        Optional<Path> top = folder.get().filter(Files::isDirectory);
        if (top.isEmpty()) {
            return;
        }
        Path real = top.get().toRealPath();
        Set<VolumeName> names = new HashSet<>(new VolumesOnDisk(real).list());
        mounts.held().forEach(use -> names.add(use.name()));
        RunningContainers.MountSurvey survey = containers.survey();
        for (VolumeName name : names) {
            Map<String, Long> running = survey.containersWith(real.resolve(name.path()));
            compare(name, running.keySet());
            replaceProvisional(name, running);
        }
    }

    private void compare(VolumeName name, Set<String> running) throws IOException {
        List<String> known = mounts.held().stream()
                .filter(use -> use.name().equals(name) && use.id().startsWith(CONTAINER))
                .map(ContainerUses::containerOf)
                .toList();
        for (String container : running) {
            if (!known.contains(container)) {
                adopt(name, container);
            }
        }
        for (String container : known) {
            if (!running.contains(container)) {
                release(name, CONTAINER + container);
            }
        }
    }

    private static String containerOf(Held use) {
        return use.id().substring(CONTAINER.length());
    }

    private void adopt(VolumeName name, String container) throws IOException {
        Held use = new Held(name, CONTAINER + container, "container " + containers.nameOf(container));
        mounts.hold(name, use.id(), use.user());
        unmatched.add(use);
        hasChanged.set(true);
    }

    /// Removes the provisional mounts of a volume once their containers are running. Each mount call from Docker
    /// records one provisional mount.
    ///
    /// A mount call does not name its container, so this method can only compare two counts. It counts the
    /// provisional mounts, and the real mounts in the containers that were discovered since the last match. If
    /// there are at least as many real mounts, all provisional mounts are removed. Otherwise each provisional
    /// mount remains until Docker sends its unmount call.
    private void replaceProvisional(VolumeName name, Map<String, Long> running) throws IOException {
        Predicate<Held> isOfVolume = use -> use.name().equals(name);
        List<Held> waiting = provisional().stream().filter(isOfVolume).toList();
        long mounted = unmatched.stream()
                .filter(isOfVolume)
                .mapToLong(use -> running.getOrDefault(containerOf(use), 0L))
                .sum();
        if (mounted >= waiting.size()) {
            for (Held use : waiting) {
                release(name, use.id());
            }
            unmatched.removeIf(isOfVolume);
        }
    }

    private void release(VolumeName name, String id) throws IOException {
        mounts.release(name, id);
        unmatched.removeIf(use -> use.name().equals(name) && use.id().equals(id));
        hasChanged.set(true);
    }

    private List<Held> provisional() throws IOException {
        return mounts.held().stream()
                .filter(use -> !use.id().startsWith(CONTAINER) && !unanswered.contains(use.id()))
                .toList();
    }
}

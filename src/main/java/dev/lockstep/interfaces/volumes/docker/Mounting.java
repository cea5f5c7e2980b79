package dev.lockstep.interfaces.volumes.docker;

import dev.lockstep.base.periodic.Polling;
import dev.lockstep.interfaces.volumes.Mounts;
import dev.lockstep.interfaces.volumes.Volume;
import dev.lockstep.interfaces.volumes.Volume.Use;
import dev.lockstep.interfaces.volumes.VolumeName;
import dev.lockstep.interfaces.volumes.VolumeRefused;
import dev.lockstep.interfaces.volumes.Volumes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Handles one mount call of the Docker engine, and waits until this machine has the files of the volume. Used by
/// a single thread.
///
/// The engine copies the files of the image into a volume if the volume is empty. If several machines did this
/// simultaneously, they would overwrite each other's files and start containers on an incomplete copy. Only one
/// machine at a time may therefore mount an empty volume. The lock is the one-bit mutual exclusion algorithm of
/// Burns and Lamport. A machine sets its bit by adding a special mount entry to the replicated record of the
/// volume. The machine releases the lock when Docker unmounts the volume after the copy, or when the container is
/// running.
final class Mounting {
    static final String STALE_START = "staleStart";

    private static final String STARTING = "a starting container";
    private static final String FILLING = "a container that starts on the empty volume";
    private static final Polling BACKOFF = Polling.backingOff(Duration.ofMillis(50), Duration.ofSeconds(1));
    /// A mount waits for the lock on an empty volume for at most a third of the mount's timeout, because the
    /// machine that has the lock may have failed. Once that machine has written a file, the mount waits until its
    /// copy is complete, or fails.
    private static final int TURN_DIVISOR = 3;

    private final Volumes volumes;
    private final Mounts mounts;
    private final VolumeName name;
    private final String id;
    private final Duration patience;
    private final long begunNanos = System.nanoTime();

    Mounting(Volumes volumes, Mounts mounts, VolumeName name, String id, Duration patience) {
        this.volumes = volumes;
        this.mounts = mounts;
        this.name = name;
        this.id = id;
        this.patience = patience;
    }

    /// Performs the mount, and retries while the node does not respond, for example after a boot. If this method
    /// fails, the mount may remain recorded, and the caller has to release it.
    Path run() throws IOException, InterruptedException {
        Polling.Attempt<Path, IOException> attempt = () -> {
            awaitTurn();
            // This check comes first, because a copy that ends during `acquire` may have arrived only in part.
            boolean wasBeingFilled = filler().isPresent();
            Path directory = acquire(STARTING);
            return wasBeingFilled && !isEmpty() && ownNode().isPresent() ? acquireOnceFilled() : directory;
        };
        return BACKOFF.atMost(patience).retry(attempt, failure -> !(failure instanceof VolumeRefused));
    }

    private void awaitTurn() throws IOException, InterruptedException {
        while (isEmpty() && mayWaitForTurn()) {
            var _ = acquire(FILLING);
            Optional<String> self = ownNode();
            if (self.isEmpty()) {
                // The volume was mounted without a quorum, which the option `staleStart` allows. Locking the
                // empty volume requires a replicated write, so the mount continues without the lock.
                return;
            }
            Predicate<Use> hasPrecedence = use -> use.node().compareTo(self.get()) < 0;
            if (!isFilled(hasPrecedence)) {
                awaitEndOfFilling(use -> use.node().compareTo(self.get()) > 0);
                return;
            }
            mounts.release(name, id);
            mounts.reconcile();
            awaitEndOfFilling(hasPrecedence);
        }
        awaitEndOfFilling(use -> !use.id().equals(id));
    }

    /// Returns the name of this machine, or empty if this mount is not in the replicated record of the volume.
    private Optional<String> ownNode() throws IOException {
        return volume().uses().stream()
                .filter(use -> use.id().equals(id))
                .map(Use::node)
                .findFirst();
    }

    private Path acquireOnceFilled() throws IOException, InterruptedException {
        // This mount may have set its own bit, and two such mounts would wait for each other.
        mounts.release(name, id);
        mounts.reconcile();
        Optional<String> filler = BACKOFF.atMost(patience.minus(elapsed())).poll(this::filler, Optional::isEmpty);
        if (filler.isPresent()) {
            throw new VolumeRefused(
                    VolumeRefused.Reason.NOT_READY,
                    filler.get() + " is still filling the volume " + name + " from an image: start the container"
                            + " again later. If that machine is down, start it or remove it from the cluster");
        }
        return acquire(STARTING);
    }

    /// Returns the member on which another mount may be copying the files of an image into the volume.
    private Optional<String> filler() throws IOException {
        for (Use use : volume().uses()) {
            if (use.user().equals(FILLING) && !use.id().equals(id) && volumes.isMember(use.node())) {
                return Optional.of(use.node());
            }
        }
        return Optional.empty();
    }

    private void awaitEndOfFilling(Predicate<Use> by) throws IOException, InterruptedException {
        BACKOFF.until(() -> !isFilled(by) || !mayWaitForTurn());
    }

    private boolean isFilled(Predicate<Use> by) throws IOException {
        return volume().uses().stream().anyMatch(by.and(use -> use.user().equals(FILLING)));
    }

    private boolean mayWaitForTurn() {
        return elapsed().compareTo(patience.dividedBy(TURN_DIVISOR)) < 0;
    }

    private boolean isEmpty() throws IOException {
        Path directory = volumes.directory(name);
        if (!Files.isDirectory(directory)) {
            return true;
        }
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.findAny().isEmpty();
        }
    }

    private Path acquire(String user) throws IOException {
        boolean mayBeStale = "true".equals(volume().labels().get(STALE_START));
        return mounts.acquire(name, id, user, patience.minus(elapsed()), mayBeStale);
    }

    /// Returns the volume. If this node does not know the volume, returns a placeholder, because the node may
    /// still be catching up. `acquire` later checks whether the volume really exists.
    private Volume volume() throws IOException {
        return volumes.find(name).orElseGet(() -> new Volume(name, Volume.State.LIVE, List.of(), Map.of()));
    }

    private Duration elapsed() {
        return Duration.ofNanos(System.nanoTime() - begunNanos);
    }
}

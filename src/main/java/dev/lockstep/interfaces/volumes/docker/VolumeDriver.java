package dev.lockstep.interfaces.volumes.docker;

import dev.lockstep.interfaces.volumes.Mounts;
import dev.lockstep.interfaces.volumes.Volume;
import dev.lockstep.interfaces.volumes.VolumeName;
import dev.lockstep.interfaces.volumes.VolumeRefused;
import dev.lockstep.interfaces.volumes.Volumes;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/// Implements the calls of Docker's volume plug-in protocol. Each call returns before the engine's timeout, which
/// is two minutes for creating or mounting a volume and one minute for the other calls. Thread-safe.
final class VolumeDriver {
    static final Duration MOUNT_PATIENCE = Duration.ofSeconds(90);

    private static final Duration LONG_CALL_MAX = Duration.ofSeconds(110);
    /// A mount that takes longer than this is treated as failed, because the engine may already have received a
    /// timeout error for it.
    private static final Duration MOUNT_MAX = LONG_CALL_MAX.minusSeconds(5);

    private static final Duration SHORT_CALL_MAX = Duration.ofSeconds(50);
    /// The timeout for looking up a volume. It is short because the engine also asks this plug-in about the
    /// volumes of other drivers, and a stalled node must not delay those lookups for long.
    private static final Duration LOOKUP_MAX = Duration.ofSeconds(3);

    private final Volumes volumes;
    private final Mounts mounts;
    private final ContainerUses uses;
    private final Supplier<Optional<Path>> folder;
    private final Duration patience;

    /// @param folder supplies the path of the folder, if it is known without asking the node
    /// @param patience how long a mount may wait
    VolumeDriver(
            Volumes volumes, Mounts mounts, ContainerUses uses, Supplier<Optional<Path>> folder, Duration patience) {
        this.volumes = volumes;
        this.mounts = mounts;
        this.uses = uses;
        this.folder = folder;
        this.patience = patience;
    }

    /// @throws IllegalArgumentException if the name is invalid; the message is one line for the user
    static VolumeName name(String text) {
        VolumeName name = new VolumeName(text);
        if (text.contains("/")) {
            throw new IllegalArgumentException("invalid volume name " + text + ": Docker does not allow a slash");
        }
        return name;
    }

    /// Forgets the earlier mount calls from Docker whose containers are not running. A Docker engine activates
    /// the plug-in once, before its first mount call. Any earlier mount call therefore came from an engine that
    /// has exited.
    void activate() throws IOException {
        uses.abandon(_ -> true);
    }

    void create(VolumeName name, Map<String, String> options) throws IOException, InterruptedException {
        options.forEach(VolumeDriver::requireValid);
        var _ = within(LONG_CALL_MAX, "creating the volume " + name, () -> {
            if ("true".equals(options.get(Volumes.ORDERED))) {
                volumes.order(name);
            }
            volumes.create(name, options);
            return name;
        });
    }

    private static void requireValid(String option, String value) {
        if (!option.equals(Mounting.STALE_START) && !option.equals(Volumes.ORDERED)) {
            throw new IllegalArgumentException("unknown option " + option + "; the options are " + Mounting.STALE_START
                    + "=true and " + Volumes.ORDERED + "=true");
        }
        if (!value.equals("true") && !value.equals("false")) {
            throw new IllegalArgumentException("the option " + option + " must be true or false, not '" + value + "'");
        }
    }

    /// Removes a volume. The Docker engine calls this only if none of its containers uses the volume. This method
    /// therefore also forgets the volume's earlier mount calls whose containers are not running.
    void remove(VolumeName name) throws IOException, InterruptedException {
        uses.abandon(name::equals);
        var _ = within(SHORT_CALL_MAX, "removing the volume " + name, () -> {
            mounts.reconcile();
            volumes.remove(name);
            return name;
        });
    }

    Path mount(VolumeName name, String id) throws IOException, InterruptedException {
        long begunNanos = System.nanoTime();
        return within(LONG_CALL_MAX, "mounting the volume " + name, () -> {
            uses.beginMount(id);
            try {
                Path directory = new Mounting(volumes, mounts, name, id, patience).run();
                if (System.nanoTime() - begunNanos > MOUNT_MAX.toNanos()) {
                    throw late("mounting the volume " + name, MOUNT_MAX);
                }
                return directory;
            } catch (IOException failed) {
                mounts.release(name, id);
                throw failed;
            } finally {
                uses.endMount(id);
            }
        });
    }

    void unmount(VolumeName name, String id) throws IOException {
        uses.unmount(name, id);
    }

    /// Returns the directory of a volume, even while the node is down. This method must avoid errors, because the
    /// Docker engine interprets any error as a missing volume. The engine would then forget the volume, and give
    /// the next container an empty local volume with the same name.
    Path directory(VolumeName name) throws IOException, InterruptedException {
        try {
            return within(LOOKUP_MAX, "asking the node", () -> {
                if (volumes.find(name).filter(VolumeDriver::isListed).isEmpty()) {
                    throw VolumeRefused.unknown(name);
                }
                return volumes.directory(name);
            });
        } catch (VolumeRefused unknown) {
            throw unknown;
        } catch (IOException silent) {
            Path top = folder.get().orElseThrow(() -> silent);
            if (!new VolumesOnDisk(top).has(name)) {
                throw VolumeRefused.unknown(name);
            }
            return top.resolve(name.path());
        }
    }

    List<VolumeName> list() throws IOException, InterruptedException {
        try {
            return within(LOOKUP_MAX, "asking the node", volumes::list).stream()
                    .filter(VolumeDriver::isListed)
                    .map(Volume::name)
                    .toList();
        } catch (IOException silent) {
            return new VolumesOnDisk(folder.get().orElseThrow(() -> silent)).list();
        }
    }

    /// Returns whether Docker should see a volume. A volume whose removal was interrupted remains listed, so that
    /// the user can repeat the removal. Names with a slash belong to Kubernetes claims.
    private static boolean isListed(Volume volume) {
        return volume.state() != Volume.State.REMOVED && !volume.name().text().contains("/");
    }

    /// Runs `work` with a time limit. Work that exceeds the limit continues in the background until its own
    /// requests time out.
    private static <T> T within(Duration limit, String doing, Callable<T> work)
            throws IOException, InterruptedException {
        FutureTask<T> task = new FutureTask<>(work);
        Thread.ofVirtual().name("volume-call").start(task);
        try {
            return task.get(limit.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException unfinished) {
            throw late(doing, limit);
        } catch (ExecutionException failed) {
            if (failed.getCause() instanceof IOException expected) {
                throw expected;
            }
            throw new IllegalStateException(doing + " failed", failed.getCause());
        }
    }

    private static IOException late(String doing, Duration limit) {
        return new IOException(
                doing + " took more than " + limit.toSeconds() + " s: check `lockstep status`, and try again");
    }
}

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

/// The calls of Docker's volume plug-in protocol. Each ends before the engine gives up on it: after two minutes for a
/// creation or mount, after one for the others. Thread-safe.
final class VolumeDriver {
    static final Duration MOUNT_PATIENCE = Duration.ofSeconds(90);

    private static final Duration LONG_CALL_MAX = Duration.ofSeconds(110);
    /// A mount that succeeds later may have been answered with an error.
    private static final Duration MOUNT_MAX = LONG_CALL_MAX.minusSeconds(5);

    private static final Duration SHORT_CALL_MAX = Duration.ofSeconds(50);
    /// The engine also asks for the names of other drivers' volumes, so a stalled node must not delay it for long.
    private static final Duration LOOKUP_MAX = Duration.ofSeconds(3);

    private final Volumes volumes;
    private final Mounts mounts;
    private final ContainerUses uses;
    private final Supplier<Optional<Path>> folder;
    private final Duration patience;

    /// @param folder as far as it is known without the node
    /// @param patience of a mount
    VolumeDriver(
            Volumes volumes, Mounts mounts, ContainerUses uses, Supplier<Optional<Path>> folder, Duration patience) {
        this.volumes = volumes;
        this.mounts = mounts;
        this.uses = uses;
        this.folder = folder;
        this.patience = patience;
    }

    /// @throws IllegalArgumentException with a line for the user
    static VolumeName name(String text) {
        VolumeName name = new VolumeName(text);
        if (text.contains("/")) {
            throw new IllegalArgumentException("no volume of Docker can be called " + text + ": leave out the slash");
        }
        return name;
    }

    /// An engine calls this once, before its first mount. So earlier mounts are those of an engine that has ended.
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
            throw new IllegalArgumentException("the option " + option + " is true or false, not '" + value + "'");
        }
    }

    /// The engine asks only if none of its containers has the volume.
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

    /// Also answers while the node is down. The engine takes any error for a missing volume: it would forget the
    /// volume, and give the next container an empty local one of that name.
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
            if (!new PlacedVolumes(top).has(name)) {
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
            return new PlacedVolumes(folder.get().orElseThrow(() -> silent)).list();
        }
    }

    /// An interrupted removal leaves a volume listed, so that it can be repeated. Names with a slash are claims.
    private static boolean isListed(Volume volume) {
        return volume.state() != Volume.State.REMOVED && !volume.name().text().contains("/");
    }

    /// Work that takes longer continues in the background, until its own requests time out.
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
            throw new IllegalStateException(doing + " has failed", failed.getCause());
        }
    }

    private static IOException late(String doing, Duration limit) {
        return new IOException(
                doing + " takes more than " + limit.toSeconds() + " s: look at `lockstep status`, and try again");
    }
}

package dev.lockstep.interfaces.volumes.kubernetes;

import dev.lockstep.interfaces.volumes.Mounts;
import dev.lockstep.interfaces.volumes.Volume;
import dev.lockstep.interfaces.volumes.VolumeName;
import dev.lockstep.interfaces.volumes.VolumeRefused;
import dev.lockstep.interfaces.volumes.Volumes;
import dev.lockstep.interfaces.volumes.kubernetes.BindMounts.Bound;
import dev.lockstep.interfaces.volumes.kubernetes.BindMounts.Restriction;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Mounts volumes for the pods on this machine. A mount is added to the list in `Mounts` before the kernel
/// creates it, and is removed from the list only after the unmount. The target path serves as the id of the
/// recorded mount. Thread-safe: a call is refused while another call for the same target is in progress.
final class PodMounts {
    private static final Logger log = LoggerFactory.getLogger(PodMounts.class);

    private final Volumes volumes;
    private final Mounts uses;
    private final BindMounts kernel;
    private final Duration patience;
    private final Set<Path> changing = ConcurrentHashMap.newKeySet();

    /// @param patience how long one call may wait; after a timeout, the kubelet writes the reason to the pod's
    ///     events and calls again
    PodMounts(Volumes volumes, Mounts uses, BindMounts kernel, Duration patience) {
        this.volumes = volumes;
        this.uses = uses;
        this.kernel = kernel;
        this.patience = patience;
    }

    void publish(Publication wanted) throws StatusException, IOException, InterruptedException {
        Path target = real(wanted.target())
                .orElseThrow(() -> Status.FAILED_PRECONDITION
                        .withDescription("the driver cannot find the parent directory of " + wanted.target()
                                + ": check the value kubeletDirectory in the Helm chart")
                        .asException());
        begin(target);
        try {
            Optional<Bound> bound = kernel.at(target);
            if (bound.isEmpty()) {
                mount(wanted, target);
            } else if (!satisfies(bound.get(), wanted)) {
                throw Status.ALREADY_EXISTS
                        .withDescription(target + " is already mounted from another volume or with other options")
                        .asException();
            }
        } finally {
            changing.remove(target);
        }
    }

    private static boolean satisfies(Bound bound, Publication wanted) {
        return bound.isOf(wanted.volume())
                && bound.restrictions().containsAll(wanted.restrictions())
                && bound.restrictions().contains(Restriction.READ_ONLY) == wanted.isReadOnly();
    }

    private void mount(Publication wanted, Path target) throws StatusException, IOException, InterruptedException {
        Path source = acquire(wanted, target);
        try {
            if (wanted.group().isPresent() && !wanted.isReadOnly()) {
                TopDirectory.giveTo(source, wanted.group().getAsInt());
            }
            if (!Files.isDirectory(target, LinkOption.NOFOLLOW_LINKS)) {
                Files.createDirectory(target);
            }
            kernel.bind(source, target, wanted.restrictions());
        } finally {
            if (kernel.at(target).isEmpty()) {
                uses.release(wanted.volume(), target.toString());
            }
        }
        log.atInfo()
                .addKeyValue("volume", wanted.volume().text())
                .addKeyValue("user", wanted.user())
                .log("mounted a volume");
    }

    private Path acquire(Publication wanted, Path target) throws StatusException, InterruptedException {
        try {
            return uses.acquire(wanted.volume(), target.toString(), wanted.user(), patience, wanted.mayBeStale());
        } catch (VolumeRefused refused) {
            throw (refused.reason() == VolumeRefused.Reason.UNKNOWN ? Status.NOT_FOUND : Status.UNAVAILABLE)
                    .withDescription(refused.getMessage())
                    .asException();
        } catch (IOException notNow) {
            throw Status.UNAVAILABLE
                    .withDescription("the volume " + wanted.volume() + " is waiting for this machine's node, which"
                            + " may be starting, catching up or disconnected: " + notNow.getMessage())
                    .asException();
        }
    }

    /// Unmounts a volume without contacting the node. Succeeds even if the volume does not exist, because an
    /// error would prevent the deletion of the pod indefinitely.
    void unpublish(VolumeName volume, Path given) throws StatusException, IOException, InterruptedException {
        Optional<Path> found = real(given);
        Path target = found.orElse(given);
        begin(target);
        try {
            boolean isHeld = isHeld(volume, target);
            while (kernel.at(target).filter(one -> isHeld || one.isOf(volume)).isPresent()) {
                kernel.unbind(target);
            }
            uses.release(volume, target.toString());
            if (kernel.at(target).isEmpty() && Files.isDirectory(target, LinkOption.NOFOLLOW_LINKS)) {
                Files.delete(target);
            }
        } finally {
            changing.remove(target);
        }
    }

    /// Removes the recorded mounts that do not exist in the kernel. Such entries remain if the driver was killed
    /// during a mount or unmount call, or if somebody unmounted a volume manually.
    void releaseUnmounted() throws IOException, InterruptedException {
        for (Mounts.Held held : uses.held()) {
            Path target = Path.of(held.id());
            // Marking a live mount as changing would make the kubelet's calls for it fail.
            if (kernel.at(target).isEmpty() && changing.add(target)) {
                try {
                    if (kernel.at(target).isEmpty()) {
                        uses.release(held.name(), held.id());
                    }
                } finally {
                    changing.remove(target);
                }
            }
        }
    }

    /// Describes a mount on this machine whose directory is not the volume's directory in the folder. A bind mount
    /// keeps its directory, even if the folder has moved to another disk or the directory was deleted.
    Optional<String> staleMount(Path folder) throws IOException {
        for (Mounts.Held held : uses.held()) {
            Path target = Path.of(held.id());
            Path own = folder.resolve(held.name().path());
            // The comparison is repeated, because the volume may have been mounted just after the first one.
            if (!isSameDirectory(target, own) && kernel.at(target).isPresent() && !isSameDirectory(target, own)) {
                return Optional.of(held.user() + " has mounted a directory that is no longer the volume " + held.name()
                        + ". Copy its new files to a safe place, and then delete that pod");
            }
        }
        return Optional.empty();
    }

    private static boolean isSameDirectory(Path one, Path other) throws IOException {
        try {
            return Files.isSameFile(one, other);
        } catch (NoSuchFileException missing) {
            return false;
        }
    }

    /// Records each volume mount that exists in the kernel but is missing from the local list, for example
    /// because the list was lost.
    ///
    /// @param pods the kubelet's directory that contains the mount targets, each of which is named `mount`
    void adoptMounted(Path pods) throws IOException {
        List<Volume> known = volumes.list();
        for (Bound bound : kernel.all()) {
            for (Volume volume : known) {
                if (bound.target().startsWith(pods)
                        && bound.target().endsWith("mount")
                        && bound.root().endsWith("/" + volume.name().path())
                        && volume.state() == Volume.State.LIVE
                        && !isHeld(volume.name(), bound.target())) {
                    adopt(volume, bound.target());
                }
            }
        }
    }

    /// Adds an existing mount to the local list. If the pod has just stopped, [#releaseUnmounted] removes the
    /// entry again.
    private void adopt(Volume volume, Path target) throws IOException {
        String id = target.toString();
        String user = volume.uses().stream()
                .filter(use -> use.id().equals(id))
                .map(Volume.Use::user)
                .findFirst()
                .orElse(Publication.UNKNOWN_USER);
        uses.hold(volume.name(), id, user);
    }

    private boolean isHeld(VolumeName volume, Path target) throws IOException {
        return uses.held().stream()
                .anyMatch(held -> held.name().equals(volume) && held.id().equals(target.toString()));
    }

    private void begin(Path target) throws StatusException {
        if (!changing.add(target)) {
            throw Status.ABORTED
                    .withDescription("another call for " + target + " is in progress")
                    .asException();
        }
    }

    /// @return the path of the target as the kernel reports it, without symlinks; empty if its parent does not
    ///     exist
    private static Optional<Path> real(Path target) throws IOException {
        Path parent = target.resolveSibling("");
        return Files.isDirectory(parent)
                ? Optional.of(parent.toRealPath().resolve(target.getFileName()))
                : Optional.empty();
    }
}

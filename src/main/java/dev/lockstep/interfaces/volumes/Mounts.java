package dev.lockstep.interfaces.volumes;

import dev.lockstep.interfaces.volumes.NodeApi.Reading;
import dev.lockstep.interfaces.volumes.Volume.State;
import dev.lockstep.interfaces.volumes.Volume.Use;
import dev.lockstep.interfaces.volumes.VolumeRecords.Recorded;
import dev.lockstep.interfaces.volumes.VolumeRefused.Reason;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Tracks which volumes are in use on this machine. Each mount of a volume by a container or pod (called a "use")
/// is stored in a local file, so that a container can stop while the cluster is unavailable. Each mount is also
/// listed in the volume's replicated metadata file (its "record"), so that no other machine can remove the
/// volume. Thread-safe.
public final class Mounts {
    /// The minimum timeout when a mount waits for the files of a volume. A shorter timeout could expire before
    /// the other machines respond.
    private static final Duration GATHER_MIN = Duration.ofSeconds(2);

    private final Volumes volumes;
    private final NodeApi node;
    private final VolumeRecords records;
    private final LocalUsesFile file;
    /// For each removed volume, the revision of its record at which its special files were deleted.
    private final Map<VolumeName, String> cleared = new ConcurrentHashMap<>();

    /// One mount of a volume on this machine; see [Use].
    public record Held(VolumeName name, String id, String user) {}

    /// @param local a directory that survives a restart of the process, but not a reboot
    public Mounts(Volumes volumes, Path local) {
        this.volumes = volumes;
        this.node = volumes.node();
        this.records = volumes.records();
        this.file = new LocalUsesFile(local);
    }

    /// Records that this machine mounts a volume. Then waits until this machine has the volume's latest files
    /// from all reachable machines. If the call fails, no mount is added. Calls with the same `id` must not
    /// overlap.
    ///
    /// @param mayBeStale whether to accept the possibly stale files on this machine if no majority is reachable
    /// @return the directory of the volume
    public Path acquire(VolumeName name, String id, String user, Duration patience, boolean mayBeStale)
            throws IOException {
        boolean isNew = file.add(new Held(name, id, user));
        try {
            long begunNanos = System.nanoTime();
            if (node.awaitMajority(mayBeStale ? Duration.ZERO : patience)) {
                record(name);
                node.makeDirectory(name.path());
                Duration left = patience.minusNanos(System.nanoTime() - begunNanos);
                var _ = volumes.gather(name, left.compareTo(GATHER_MIN) < 0 ? GATHER_MIN : left);
            } else if (!mayBeStale || !isHere(name)) {
                throw new VolumeRefused(
                        Reason.NOT_READY,
                        "the volume " + name
                                + " is waiting for a majority of the nodes; `lockstep status` lists the missing nodes");
            }
            return volumes.directory(name);
        } catch (IOException failed) {
            if (isNew) {
                release(name, id);
            }
            throw failed;
        }
    }

    private boolean isHere(VolumeName name) throws IOException {
        return volumes.find(name).filter(found -> found.state() == State.LIVE).isPresent()
                && Files.isDirectory(volumes.directory(name));
    }

    /// Writes this machine's mounts to the replicated record of the volume. The record is written even if it
    /// already lists the mounts. An earlier compare-and-swap that removes one of the mounts may still be in
    /// flight. The new write makes that compare-and-swap fail.
    private void record(VolumeName name) throws IOException {
        VolumeRecords.repeat(name, () -> {
            Recorded read = records.read(name, Reading.AGREED).orElseThrow(() -> VolumeRefused.unknown(name));
            if (read.volume().state() != State.LIVE) {
                throw new VolumeRefused(
                        Reason.UNKNOWN,
                        "the volume " + name + " was removed; to restore it, run lockstep volumes restore " + name);
            }
            return records.replace(read, withOwnUses(read.volume(), node.name()));
        });
    }

    /// Adds an existing mount to the local list, without waiting for the node. [#reconcile] later adds the mount
    /// to the replicated record of the volume.
    public void hold(VolumeName name, String id, String user) throws IOException {
        var _ = file.add(new Held(name, id, user));
    }

    /// Removes a mount from the local list, without waiting for the node. [#reconcile] later removes the mount
    /// from the replicated record of the volume.
    public void release(VolumeName name, String id) throws IOException {
        file.remove(name, id);
    }

    public List<Held> held() throws IOException {
        return file.read();
    }

    /// Updates the replicated volume records so that they list exactly the current mounts of this machine
    /// (anti-entropy). If the records are already correct, this method only reads from the local node. It also
    /// deletes what containers have left of removed volumes on this machine.
    public void reconcile() throws IOException {
        String self = node.name();
        for (Recorded known : records.all(Reading.LOCAL)) {
            clearIfRemoved(known);
            if (differs(known.volume(), self)) {
                VolumeName name = known.volume().name();
                VolumeRecords.repeat(name, () -> {
                    Optional<Recorded> read = records.read(name, Reading.AGREED);
                    return read.isEmpty()
                            || !differs(read.get().volume(), self)
                            || records.replace(
                                    read.get(), withOwnUses(read.get().volume(), self));
                });
            }
        }
    }

    private void clearIfRemoved(Recorded known) throws IOException {
        VolumeName name = known.volume().name();
        if (known.volume().state() == State.REMOVED
                && !known.revision().equals(cleared.get(name))
                && held().stream()
                        .noneMatch(
                                one -> one.name().overlaps(name) || one.name().equals(name))) {
            SpecialFiles.deleteBelow(volumes.directory(name));
            cleared.put(name, known.revision());
        }
    }

    private boolean differs(Volume volume, String self) throws IOException {
        return volume.state() == State.LIVE
                && !Set.copyOf(volume.uses())
                        .equals(Set.copyOf(withOwnUses(volume, self).uses()));
    }

    /// Returns a copy of `volume` with an updated list of mounts. The mounts of this machine are taken from the
    /// local list, and the mounts of other machines are unchanged.
    ///
    /// @param volume the volume as the caller has read it before this call. If a mount is added after that read,
    ///     the caller's compare-and-swap fails, so the new mount is not lost.
    private Volume withOwnUses(Volume volume, String self) throws IOException {
        List<Use> uses = new ArrayList<>(volume.uses());
        uses.removeIf(use -> use.node().equals(self));
        for (Held held : file.read()) {
            if (held.name().equals(volume.name())) {
                uses.add(new Use(self, held.id(), held.user()));
            }
        }
        return volume.with(uses);
    }
}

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
import java.util.Optional;
import java.util.Set;

/// The uses of volumes on this machine. They are kept locally, so that a container can stop without the cluster, and
/// copied into the volumes' records, where they prevent a removal. Thread-safe.
public final class Mounts {
    /// In less, the other machines could not even answer.
    private static final Duration GATHER_MIN = Duration.ofSeconds(2);

    private final Volumes volumes;
    private final NodeApi node;
    private final VolumeRecords records;
    private final HeldFile file;

    /// A use on this machine; see [Use].
    public record Held(VolumeName name, String id, String user) {}

    /// @param local a directory that outlasts the process, and not a reboot
    public Mounts(Volumes volumes, Path local) {
        this.volumes = volumes;
        this.node = volumes.node();
        this.records = volumes.records();
        this.file = new HeldFile(local);
    }

    /// Records a use, and waits until the files that any answering machine has saved in the volume are here. A call
    /// that fails adds no use. Calls for one `id` must not overlap.
    ///
    /// @param mayBeStale whether the files of this machine suffice while no majority answers
    /// @return the volume's directory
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
                                + " waits for a majority of the nodes; `lockstep status` names the missing ones");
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

    /// Writes also if the record has the use: a swap that takes it out may still be under way.
    private void record(VolumeName name) throws IOException {
        VolumeRecords.repeat(name, () -> {
            Recorded read = records.read(name, Reading.AGREED).orElseThrow(() -> VolumeRefused.unknown(name));
            if (read.volume().state() != State.LIVE) {
                throw new VolumeRefused(
                        Reason.UNKNOWN,
                        "the volume " + name + " was removed; to bring it back: lockstep volumes restore " + name);
            }
            return records.replace(read, withOwnUses(read.volume(), node.name()));
        });
    }

    /// Adds the use of a mount that exists already. Never waits for the node: the record gets it by [#reconcile].
    public void hold(VolumeName name, String id, String user) throws IOException {
        var _ = file.add(new Held(name, id, user));
    }

    /// Never waits for the node: the record keeps the use until [#reconcile].
    public void release(VolumeName name, String id) throws IOException {
        file.remove(name, id);
    }

    public List<Held> held() throws IOException {
        return file.read();
    }

    /// Anti-entropy: gives the records this machine's uses, and no others of it. Without a difference it only reads
    /// from this node.
    public void reconcile() throws IOException {
        String self = node.name();
        for (Recorded known : records.all(Reading.LOCAL)) {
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

    private boolean differs(Volume volume, String self) throws IOException {
        return volume.state() == State.LIVE
                && !Set.copyOf(volume.uses())
                        .equals(Set.copyOf(withOwnUses(volume, self).uses()));
    }

    /// @param volume read before this call, so that a use that is added later voids the swap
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

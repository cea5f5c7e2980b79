package dev.lockstep.interfaces.volumes;

import dev.lockstep.interfaces.volumes.NodeApi.Reading;
import dev.lockstep.interfaces.volumes.Volume.State;
import dev.lockstep.interfaces.volumes.VolumeRecords.Recorded;
import dev.lockstep.interfaces.volumes.VolumeRefused.Reason;
import dev.lockstep.replication.order.OrderedDirectories;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/// Creates, removes and restores the volumes of a cluster. Every operation is idempotent, can be interrupted at
/// any point, and can run on several machines simultaneously. Thread-safe.
///
/// A removal first changes the record of the volume to [State#REMOVING]. This change is only possible if the
/// record lists no mounts. In that state, the volume cannot be mounted. Any caller that finds a volume in this
/// state completes the removal before it does anything else.
public final class Volumes {
    /// The name of the option that makes a volume an ordered directory; see [#order]. Docker volume options and
    /// Kubernetes storage class parameters use the same name.
    public static final String ORDERED = "ordered";

    private static final Duration GATHER_MAX = Duration.ofSeconds(30);
    private static final int LINES_SHOWN = 3;

    private final NodeApi node;
    private final VolumeRecords records;

    public Volumes(NodeApi node) {
        this.node = node;
        this.records = new VolumeRecords(node);
    }

    /// Returns a volume from the local state of this node. Works without a majority.
    public Optional<Volume> find(VolumeName name) throws IOException {
        return records.read(name, Reading.LOCAL).map(Recorded::volume);
    }

    /// Returns all volumes from the local state of this node, including removed volumes, sorted by name.
    public List<Volume> list() throws IOException {
        return records.all(Reading.LOCAL).stream().map(Recorded::volume).toList();
    }

    public Path directory(VolumeName name) throws IOException {
        return node.folder().resolve(name.path());
    }

    /// Creates a volume, and returns when its directory is in this node's folder. An existing directory keeps its
    /// files, and an existing volume keeps its labels unless it was removed.
    public void create(VolumeName name, Map<String, String> labels) throws IOException {
        requireApart(name, "choose another name");
        Volume fresh = new Volume(name, State.LIVE, List.of(), labels);
        VolumeRecords.repeat(name, () -> {
            Optional<Recorded> read = records.read(name, Reading.AGREED);
            if (read.isEmpty()) {
                // A bind mount does not need its parents to be open, so only root has to reach the volumes.
                node.makePrivateDirectory(VolumeName.TOP);
                return records.add(fresh);
            }
            return switch (read.get().volume().state()) {
                case LIVE -> true;
                case REMOVING -> continueRemoval(read.get());
                case REMOVED -> {
                    SpecialFiles.deleteBelow(directory(name));
                    yield records.replace(read.get(), fresh);
                }
            };
        });
        node.makeDirectory(name.path());
        var _ = gather(name, GATHER_MAX);
    }

    /// Enables ordered replication for the volume's directory, by adding a line to `.lockstepordered`. Call this
    /// before the first file is written to the volume.
    public void order(VolumeName name) throws IOException {
        String list = OrderedDirectories.FILE.toString();
        String line = "/" + name.path() + "/";
        VolumeRecords.repeat(name, () -> {
            Optional<NodeApi.Document> read = node.read(list, Reading.AGREED);
            String text = read.map(NodeApi.Document::text).orElse("");
            return text.lines().anyMatch(line::equals)
                    || node.replace(
                            list,
                            read.map(NodeApi.Document::revision),
                            text + (text.isEmpty() || text.endsWith("\n") ? "" : "\n") + line + "\n");
        });
    }

    /// Refuses nested volumes. Removing the outer volume would also delete the inner volume, even if the inner
    /// volume is in use.
    private void requireApart(VolumeName name, String remedy) throws IOException {
        for (Recorded other : records.all(Reading.AGREED)) {
            Volume volume = other.volume();
            if (volume.name().overlaps(name) && volume.state() != State.REMOVED) {
                throw new VolumeRefused(
                        Reason.TAKEN,
                        name + " would share a directory with the volume " + volume.name() + ": " + remedy);
            }
        }
    }

    /// Deletes the directory of a volume on all machines. Its files remain in the history. Does nothing if the
    /// volume does not exist.
    ///
    /// @throws VolumeRefused if a member is using the volume
    public void remove(VolumeName name) throws IOException {
        remove(name, false);
    }

    /// @param isForced whether to remove the volume even if it is in use
    public void remove(VolumeName name, boolean isForced) throws IOException {
        VolumeRecords.repeat(name, () -> {
            Recorded read = records.read(name, Reading.AGREED).orElse(null);
            if (read == null || read.volume().state() == State.REMOVED) {
                return true;
            }
            if (read.volume().state() == State.REMOVING) {
                return continueRemoval(read);
            }
            requireUnused(read.volume(), isForced ? Set.of() : node.members());
            var _ = records.replace(read, read.volume().with(State.REMOVING).with(List.of()));
            return false;
        });
    }

    private static void requireUnused(Volume volume, Set<String> members) throws VolumeRefused {
        List<String> users = volume.uses().stream()
                .filter(use -> members.contains(use.node()))
                .map(use -> use.user() + " on " + use.node())
                .toList();
        if (!users.isEmpty()) {
            throw new VolumeRefused(
                    Reason.IN_USE,
                    "the volume " + volume.name() + " is used by " + some(users)
                            + ": stop the containers that use it first");
        }
    }

    /// Performs the next step in the removal of a volume.
    ///
    /// At any time, another machine may complete the removal and create a new volume with the same name. Two
    /// fencing values protect the files of that new volume: a log index and the revision of the directory. This
    /// method reads both values, confirms by compare-and-swap that the volume is still being removed, and then
    /// passes both values to the deletion.
    ///
    /// @return always false, because the caller has to read the record again
    private boolean continueRemoval(Recorded read) throws IOException {
        Volume volume = read.volume();
        // The files need not be on this machine. The volume may be removed precisely because they do not fit.
        long until = settled(volume.name(), node.commitEverywhere(volume.name().path(), GATHER_MAX));
        Optional<String> directory = revisionOfDirectory(volume.name());
        long wholeAt = read.wholeAt() == 0 ? until : read.wholeAt();
        if (directory.isEmpty()) {
            var _ = records.replace(read, volume.with(State.REMOVED), wholeAt);
        } else if (records.replace(read, volume, wholeAt)) {
            var _ = node.deleteDirectory(volume.name().path(), directory.get(), until);
        }
        return false;
    }

    private Optional<String> revisionOfDirectory(VolumeName name) throws IOException {
        int slash = name.path().lastIndexOf('/');
        return node.list(name.path().substring(0, slash), Reading.AGREED).stream()
                .filter(child ->
                        child.isDirectory() && child.name().equals(name.path().substring(slash + 1)))
                .map(NodeApi.Child::revision)
                .findFirst();
    }

    /// Restores a removed volume with its files and labels. Does nothing if the volume exists and has not been
    /// removed.
    public void restore(VolumeName name) throws IOException {
        VolumeRecords.repeat(name, () -> {
            Recorded read = records.read(name, Reading.AGREED).orElseThrow(() -> VolumeRefused.unknown(name));
            return switch (read.volume().state()) {
                case LIVE -> true;
                case REMOVING -> continueRemoval(read);
                case REMOVED -> {
                    requireApart(name, "remove the existing volume first");
                    node.rewind(name.path(), read.wholeAt(), read.index());
                    yield records.replace(read, read.volume().with(State.LIVE));
                }
            };
        });
        node.makeDirectory(name.path());
        var _ = gather(name, GATHER_MAX);
    }

    /// Waits until this node's folder has the volume's latest files from all reachable machines.
    ///
    /// @return a log index at which all of these files are committed
    long gather(VolumeName name, Duration patience) throws IOException {
        return settled(name, node.gather(name.path(), patience));
    }

    private static long settled(VolumeName name, NodeApi.Gathered gathered) throws VolumeRefused {
        if (!gathered.unsettled().isEmpty()) {
            throw new VolumeRefused(
                    Reason.NOT_READY,
                    "waiting for the files of the volume " + name + ": " + some(gathered.unsettled()));
        }
        return gathered.index();
    }

    private static String some(List<String> lines) {
        return lines.stream().limit(LINES_SHOWN).collect(Collectors.joining("; "))
                + (lines.size() > LINES_SHOWN ? "; and " + (lines.size() - LINES_SHOWN) + " more" : "");
    }

    /// Returns whether a machine belongs to the cluster. The mounts of a removed machine remain in the records.
    public boolean isMember(String machine) throws IOException {
        return node.members().contains(machine);
    }

    NodeApi node() {
        return node;
    }

    VolumeRecords records() {
        return records;
    }
}

package dev.lockstep.replication.replica.recovery;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.MountedDisks;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.HistoryNotes;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.replica.core.FolderStores;
import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Detects that the folder, or a disk mounted in it, is older than the folder index, for example after a snapshot
/// was restored. Otherwise the old files would be mistaken for edits, and would revert the files on every node.
///
/// Each checkpoint (sync point) writes a note with a generation number into an extended attribute on each disk.
/// Once the note is durable, the generation is also stored in the index. A disk is older if its generation is
/// lower than the generation in the index. Generations are derived from the log index, so they do not repeat even
/// if folder and index were restored together. Only the control loop uses this class.
public final class FolderAge {
    /// The number of low bits in a generation number that distinguish several checkpoints at the same log index.
    private static final int COUNT_BITS = 20;
    private static final Pattern FORM = Pattern.compile("(\\S+) (\\S+) (\\d{1,18}) (\\d{1,18})");
    private static final Logger log = LoggerFactory.getLogger(FolderAge.class);

    private final FolderRoot root;
    private final FolderIndex index;
    private final String cluster;
    private final NodeId node;
    /// The disks that are older than the folder index, by device number. Their generation numbers are not
    /// updated, so they are detected again after a restart.
    private final Map<Long, Older> older = new TreeMap<>();
    /// The generation number that the folder index expects on each disk, by device number. Contains only the
    /// disks that were checked since the node started.
    private final Map<Long, Long> expected = new HashMap<>();

    private boolean isJoiner;

    /// A disk that is older than the folder index.
    ///
    /// @param logIndex the log index up to which the disk has all commits
    /// @param isRecorded false if the index has no generation for the disk, for example because the server has
    ///     lost its state directory
    public record Older(RelativePath top, long logIndex, boolean isRecorded) {}

    /// @param logIndex the log index up to which the disk has all commits
    private record Note(String cluster, String node, long generation, long logIndex) {
        Bytes text() {
            return Bytes.utf8(cluster + " " + node + " " + generation + " " + logIndex);
        }
    }

    public FolderAge(FolderStores stores, String cluster, NodeId node) {
        this.root = stores.root();
        this.index = stores.index();
        this.cluster = cluster;
        this.node = node;
    }

    public NodeId node() {
        return node;
    }

    /// Declares that this node has joined an existing cluster. If the node has no index records yet, the files in
    /// its folder are then of unknown age, even without a note. They may be a copy of an old backup, so the folder
    /// counts as older than every commit. Call this before the first [#check].
    public void markAsJoiner() {
        isJoiner = true;
    }

    /// Returns the disks that were found to be older than the index, by device number.
    public Map<Long, Older> older() {
        return Collections.unmodifiableMap(older);
    }

    /// Reads the generation number of each disk again. One check at startup is not enough, because ZFS can roll
    /// back a mounted file system.
    public void check() {
        disks().forEach((device, top) -> {
            try {
                if (!older.containsKey(device)) {
                    check(device, top, read(top));
                }
            } catch (FolderException unreadable) {
                log.atDebug()
                        .addKeyValue("cause", unreadable.toString())
                        .log("could not read the generation number that Lockstep uses to detect a restored disk");
            }
        });
    }

    private void check(long device, RelativePath top, Optional<Note> note) {
        Long known = expected.get(device);
        boolean isFirst = known == null;
        OptionalLong generation = known == null ? index.notes().generation(device) : OptionalLong.of(known);
        Optional<Note> own = note.filter(one -> one.node().equals(node.value()));
        expected.put(device, generation.orElse(0));
        if (generation.isEmpty()) {
            if (note.isPresent()) {
                older.put(device, new Older(top, note.get().logIndex(), false));
            } else if (isJoiner && hasFilesFromBeforeJoin(top)) {
                older.put(device, new Older(top, 0, false));
                // The index gets its first records now, so only the note can reveal this state after a restart.
                boolean _ = write(top, 0, 0);
            }
        } else if ((isFirst || own.isPresent()) && own.map(Note::generation).orElse(0L) < generation.getAsLong()) {
            // The disk is outdated. At the first check, a disk also counts as outdated if its generation
            // number is missing or belongs to another node. Later checks ignore those two cases, because
            // `rsync -X` may have overwritten the extended attribute.
            older.put(device, new Older(top, note.map(Note::logIndex).orElse(0L), true));
        }
    }

    /// A disk inside the folder is found only by the first scan, so it has the state of the folder's top.
    private boolean hasFilesFromBeforeJoin(RelativePath top) {
        if (!top.isRoot()) {
            Older folder = older.get(Inode.ROOT.device());
            return folder != null && !folder.isRecorded();
        }
        return index.entries() == 0 && Io.orElse(this::hasFiles, false);
    }

    private boolean hasFiles() throws IOException {
        boolean[] isEmpty = {true};
        root.forEachItem(RelativePath.ROOT, item -> {
            isEmpty[0] = item.isNameable() && item.name().equals(FolderRoot.HIDDEN.name());
            return isEmpty[0];
        });
        return !isEmpty[0];
    }

    /// Reads the extended attribute with a disk's generation number. Returns empty if the attribute is missing,
    /// is invalid, or belongs to another cluster.
    private Optional<Note> read(RelativePath top) throws FolderException {
        Bytes text = root.ageNote(top);
        Matcher found = FORM.matcher(text == null ? "" : text.toUtf8());
        return found.matches() && found.group(1).equals(cluster)
                ? Optional.of(new Note(
                        found.group(1), found.group(2), Long.parseLong(found.group(3)), Long.parseLong(found.group(4))))
                : Optional.empty();
    }

    private Map<Long, RelativePath> disks() {
        Map<Long, RelativePath> disks = new TreeMap<>(Map.of(Inode.ROOT.device(), RelativePath.ROOT));
        for (RelativePath top : root.disks().tops()) {
            try {
                Stamp stamp = root.stat(top);
                if (stamp != null && MountedDisks.isTop(root, top)) {
                    disks.putIfAbsent(stamp.device(), top);
                }
            } catch (FolderException unavailable) {
                // The disk is unavailable. It is checked when it becomes available again.
            }
        }
        return disks;
    }

    /// Accepts the outdated disks, so that they are treated as up to date from now on.
    public void accept() {
        if (index.historyNotes().get(HistoryNotes.ERASED) > 0) {
            // An outdated disk may contain versions that `lockstep erase` has removed, so all erasures have to
            // run again.
            index.historyNotes().set(HistoryNotes.ERASED, 0);
        }
        older.keySet().forEach(device -> expect(device, 0));
        older.clear();
    }

    /// Writes the next generation number to each disk that is up to date. If the write fails, the disk keeps its
    /// previous generation.
    ///
    /// @param handledIndex see `Backlog.handledIndex`
    /// @param durableIndex the log index up to which all commits are durable in the folder
    /// @return the written generations by device number, to be passed to [#synced]
    Map<Long, Long> write(long handledIndex, long durableIndex) {
        check();
        Map<Long, Long> written = new HashMap<>();
        disks().forEach((device, top) -> {
            Long last = older.containsKey(device) ? null : expected.get(device);
            if (last == null) {
                return;
            }
            if (last == 0) {
                // Register the disk in the index first. Otherwise a crash could leave a generation number on a
                // disk that the index does not know, which would look as if the index had been lost.
                expect(device, 0);
            }
            long generation = Math.max(last + 1, handledIndex << COUNT_BITS);
            if (write(top, generation, durableIndex)) {
                written.put(device, generation);
            }
        });
        return written;
    }

    /// Writes `durableIndex` to the extended attribute on each disk that also holds the generation number. Call
    /// this after the generation numbers are durable and [SyncNotes#setGenerations] has stored them in the index.
    ///
    /// @param durableIndex the log index up to which all commits are now durable in the folder
    void synced(Map<Long, Long> written, long durableIndex) {
        expected.putAll(written);
        check();
        disks().forEach((device, top) -> {
            Long generation = older.containsKey(device) ? null : written.get(device);
            boolean _ = generation != null && write(top, generation, durableIndex);
        });
    }

    private boolean write(RelativePath top, long generation, long durableIndex) {
        try {
            root.setAgeNote(top, new Note(cluster, node.value(), generation, durableIndex).text());
            return true;
        } catch (FolderException refused) {
            log.atDebug()
                    .addKeyValue("cause", refused.toString())
                    .log("could not write the generation number that Lockstep uses to detect a restored disk");
            return false;
        }
    }

    private void expect(long device, long generation) {
        index.notes().setGeneration(device, generation);
        expected.put(device, generation);
    }
}

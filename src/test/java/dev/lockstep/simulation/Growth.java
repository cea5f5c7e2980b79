package dev.lockstep.simulation;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.simulation.SimulatedDisk.Inode;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// What holds for files that nodes continue in place: only a file that grew in place is continued, and no program
/// overwrites an appended line that it has not read.
final class Growth {
    private final Simulation simulation;
    private final KnownDigests digests;

    /// The bytes of each file after the last append by a node.
    private final Map<Inode, byte[]> appended = new HashMap<>();

    /// The size at which an unfinished append by a node began.
    private final Map<Inode, Integer> begunAt = new HashMap<>();
    /// Files that programs have written bytes to.
    private final Set<Inode> written = new HashSet<>();

    /// For each content, whether a program wrote it to a file that had other bytes before.
    private final Map<Digest, Boolean> isInPlace = new HashMap<>();

    /// By content that a program wrote, the appended content that it replaced unread.
    private final Map<Digest, Digest> unseen = new HashMap<>();

    Growth(Simulation simulation, KnownDigests digests) {
        this.simulation = simulation;
        this.digests = digests;
    }

    void writtenByProgram(Inode inode) {
        if (inode.kind == Kind.FILE && inode.bytes.length > 0) {
            boolean isFirst = written.add(inode) && inode.isMadeByUser && !appended.containsKey(inode);
            isInPlace.merge(digests.of(inode), !isFirst, Boolean::logicalOr);
        }
    }

    /// A node begins to append, and may be killed before it has written all.
    void beginsToAppend(Inode inode) {
        begunAt.putIfAbsent(inode, inode.bytes.length);
    }

    /// A node has written all that it wanted to append.
    void appendedByNode(SimulatedMachine machine, Inode inode) {
        appended.put(inode, inode.bytes);
        if (Objects.requireNonNull(begunAt.remove(inode)) > 0
                && Ledger.find(machine.folder(), inode) != null
                && !isInPlace.getOrDefault(digests.of(inode), true)) {
            simulation.violation("node " + machine.number() + " continues in place what was saved as a new file: "
                    + Ledger.text(Bytes.wrap(inode.bytes)));
        }
    }

    /// A program is about to replace the bytes of a file that it read earlier.
    void rewrites(Inode inode, byte[] read, byte[] next) {
        if (Arrays.equals(appended.get(inode), inode.bytes) && !Arrays.equals(read, inode.bytes)) {
            unseen.put(digests.of(Bytes.wrap(next)), digests.of(inode));
        }
    }

    void committed(JournalLine line) {
        if (line.before().map(Entry::content).orElse(null) instanceof Content.File before
                && line.after().map(Entry::content).orElse(null) instanceof Content.File after
                && before.digest().equals(unseen.get(after.digest()))
                && !line.entry().isConflictCopy()) {
            simulation.violation("lost: an appended line that the next writer had not read, in " + line.path());
        }
    }
}

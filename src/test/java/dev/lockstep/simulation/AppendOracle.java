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

/// Checks two rules for replicated appends. First, a node may append to its copy of a file in place only if the
/// original file also grew in place. Second, an appended line must not be lost when a program overwrites the file
/// without having read that line.
final class AppendOracle {
    private final Simulation simulation;
    private final KnownDigests digests;

    /// For each file, the bytes that it contained after the most recent append by a node.
    private final Map<Inode, byte[]> appended = new HashMap<>();

    /// For each file with an unfinished append by a node, the size of the file before that append.
    private final Map<Inode, Integer> begunAt = new HashMap<>();
    /// The files that programs have written to.
    private final Set<Inode> written = new HashSet<>();

    /// Maps the digest of each file content to how programs produced that content. The value is true if a program
    /// modified an existing file, and false if programs only wrote new files.
    private final Map<Digest, Boolean> isInPlace = new HashMap<>();

    /// The cases in which a program overwrote appended bytes that it had not read. The key is the digest of the
    /// new content, and the value is the digest of the overwritten content.
    private final Map<Digest, Digest> unseen = new HashMap<>();

    AppendOracle(Simulation simulation, KnownDigests digests) {
        this.simulation = simulation;
        this.digests = digests;
    }

    void writtenByProgram(Inode inode) {
        if (inode.kind == Kind.FILE && inode.bytes.length > 0) {
            boolean isFirst = written.add(inode) && inode.isMadeByUser && !appended.containsKey(inode);
            isInPlace.merge(digests.of(inode), !isFirst, Boolean::logicalOr);
        }
    }

    /// Called when a node begins to append to a file. The node may be killed before the append is complete.
    void beginsToAppend(Inode inode) {
        begunAt.putIfAbsent(inode, inode.bytes.length);
    }

    /// Called when a node has completed an append.
    void appendedByNode(SimulatedMachine machine, Inode inode) {
        appended.put(inode, inode.bytes);
        if (Objects.requireNonNull(begunAt.remove(inode)) > 0
                && Ledger.find(machine.folder(), inode) != null
                && !isInPlace.getOrDefault(digests.of(inode), true)) {
            simulation.violation("node " + machine.number() + " continues in place what was saved as a new file: "
                    + Ledger.text(Bytes.wrap(inode.bytes)));
        }
    }

    /// Called just before a program overwrites a file that it read earlier.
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

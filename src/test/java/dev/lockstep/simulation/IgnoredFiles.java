package dev.lockstep.simulation;

import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.simulation.SimulatedDisk.Inode;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/// Records when the ignore rules of one machine excluded each version of its files. An excluded version does not
/// have to be committed.
final class IgnoredFiles {
    private static final Duration LOOKS_EVERY = Duration.ofMillis(100);

    /// The time within which a version must be committed, once the rules no longer exclude it.
    private static final long COMMITTED_WITHIN_NANOS = Duration.ofSeconds(6).toNanos();

    private final SimulatedMachine machine;
    private final Simulation simulation;
    private final Map<Version, Long> lastIgnoredNanos = new HashMap<>();
    private final Map<Version, Long> lastSeenNanos = new HashMap<>();

    private record Version(Inode inode, Digest digest) {}

    IgnoredFiles(SimulatedMachine machine, Simulation simulation) {
        this.machine = machine;
        this.simulation = simulation;
    }

    /// Looks at the folder periodically until the run ends. Does nothing in a run without ignore rules.
    void watch() {
        simulation.time().after(LOOKS_EVERY, () -> {
            if (simulation.hasRules()) {
                Oracle.eachFile(machine.folder(), RelativePath.ROOT, this::look);
                watch();
            }
        });
    }

    private void look(RelativePath path, Inode inode) {
        if (inode.kind == Kind.FILE || inode.kind == Kind.SYMLINK) {
            Version version = new Version(inode, simulation.ledger().digests().of(inode));
            lastSeenNanos.put(version, simulation.time().nowNanos());
            if (machine.ignores(path, inode.kind)) {
                lastIgnoredNanos.put(version, simulation.time().nowNanos());
            }
        }
    }

    /// Returns whether the version was ignored until it disappeared, or until too shortly before that.
    boolean excuses(Ledger.Owed owed) {
        Version version = new Version(owed.inode(), owed.digest());
        Long ignoredNanos = lastIgnoredNanos.get(version);
        return ignoredNanos != null
                && lastSeenNanos.getOrDefault(version, ignoredNanos) - ignoredNanos <= COMMITTED_WITHIN_NANOS;
    }
}

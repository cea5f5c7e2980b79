package dev.lockstep.replication.kind;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.order.HoldReason;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/// The files that are captured on a schedule of their own, and not after each save. Such a *live* file may have
/// *parts*: files beside it that its content includes, and that stay on this server. Only the control loop calls
/// these methods, unless they say otherwise.
public interface LiveFiles {
    // --- scheduling ---

    /// Schedules a capture if the event belongs to a live file or to one of its parts.
    ///
    /// @return whether the event needs no further handling
    boolean take(RelativePath path, Hint.Cause cause);

    /// Reports that another file of the folder was renamed to the path.
    void replaced(RelativePath path);

    /// Passes on the paths that are due for a scan.
    void takeDue(Consumer<RelativePath> scan);

    long restNanos(long nowNanos);

    /// Has the live files at or below a path captured now, because a `sync` barrier waits for them.
    void demand(RelativePath top);

    /// Forgets the live files that no longer exist. Call this only while no scan is pending.
    void forgetMissing();

    // --- parts ---

    /// Takes note of a name that a scan has listed, and returns whether it can be that of a part. Thread-safe.
    boolean listed(RelativePath directory, Name name);

    /// Returns the file that the path is a part of, or empty if the path is replicated by itself.
    Optional<RelativePath> wholeOf(RelativePath path) throws IOException;

    /// Makes sure that a file which takes this name does not combine with the parts of another file.
    ///
    /// @throws IOException if the file cannot have the name
    void prepareName(Content next, RelativePath path) throws IOException;

    // --- order ---

    /// @param held the changes that have to wait for a capture
    /// @param together the changes that belong in one commit
    record Holds(Map<Inode, HoldReason> held, Set<Inode> together) {
        public static final Holds NONE = new Holds(Map.of(), Set.of());
    }

    /// Returns whether the folder has no live file at present.
    boolean isEmpty();

    /// Decides which local changes must not overtake a live file.
    ///
    /// @param isReady whether the plan has a change of the file that can be proposed now
    /// @param isPartial whether there are more deletions than `changes` has
    Holds holds(List<PendingChange<Inode>> changes, Predicate<Inode> isReady, boolean isPartial);

    /// Demands the captures that the changes of these files are held back for, because a `sync` barrier waits for them.
    void hurry(Set<Inode> files);

    // --- status ---

    /// Returns the live files with changes that wait for their next capture, each with a sentence about that.
    List<Problem> unsent();

    /// Returns the live files that cannot be captured at present.
    List<Problem> uncaptured();

    /// Returns whether a `sync` barrier may stop waiting for the file, because its capture has failed.
    boolean isUncaptured(Inode file);
}

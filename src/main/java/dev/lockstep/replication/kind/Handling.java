package dev.lockstep.replication.kind;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.KindMerge;
import dev.lockstep.replication.reconcile.Step;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Captures, places and repairs the files of one [FileKind]. The default methods are those of a plain file. Only the
/// control loop calls them.
public interface Handling extends KindMerge {
    Handling PLAIN = new Handling() {};

    /// A regular file that a scan has just found.
    interface FoundFile {
        RelativePath path();

        Stamp stamp();

        @Nullable
        IndexRecord record();

        /// Returns whether a program has written to the file, and has not closed it since.
        boolean isWritten();

        /// Describes the file without reading it.
        Item unread() throws IOException;

        /// Reads the file as a plain one, and records it in the [Observation].
        ScanResult read() throws IOException;
    }

    // --- capturing ---

    /// Returns whether a file of another kind has become one of this kind.
    default boolean claims(FoundFile file) throws IOException {
        return false;
    }

    /// Records the content of the file in the [Observation].
    default ScanResult capture(FoundFile file) throws IOException {
        return file.read();
    }

    /// Returns whether the ordering rules make the file's edits wait for other changes, and the reverse.
    default boolean isOrdered() {
        return true;
    }

    /// Returns the index record to keep after a proposed edit has had this outcome. The result is empty if the file
    /// follows its content, which may have become a conflict copy.
    default Optional<IndexRecord> keptAfter(IndexRecord proposed, Outcome outcome) {
        return Optional.empty();
    }

    // --- placing ---

    /// Returns whether this handling has to run a step, although the file has another kind.
    default boolean claims(Step.OnItem step, Location at) throws IOException {
        return false;
    }

    /// Runs a step that changes a file in the folder.
    ///
    /// @param plain runs a step as for a plain file
    default StepResult place(Step.OnItem step, Location at, Io.Function<Step.OnItem, StepResult> plain)
            throws IOException {
        return plain.apply(step);
    }

    /// Prepares for a staged file that is about to get its name in the folder, and returns its index record.
    default IndexRecord arriving(Entry entry, IndexRecord record, Location staged, RelativePath to) throws IOException {
        return record;
    }

    // --- repairing ---

    /// Returns whether a power loss can leave the file with a content that no program has saved.
    default boolean isDamagedByPowerLoss() {
        return true;
    }

    /// Returns whether the last program that wrote to a plain file is known to have made its writes durable.
    default boolean hasFlushed(RelativePath path, Stamp stamp) {
        return false;
    }
}

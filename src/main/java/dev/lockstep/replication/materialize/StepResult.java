package dev.lockstep.replication.materialize;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.Staging;
import java.util.Optional;

/// The result of a step on the folder.
public sealed interface StepResult {
    /// Folder and index have been changed.
    record Done() implements StepResult {}

    /// Nothing was done, because the folder differs from its observation.
    ///
    /// @param path to be compared again, with everything below it
    record Changed(RelativePath path) implements StepResult {}

    /// The content is not on the disk of its target.
    ///
    /// @param copy brings it from another disk of this node; empty if it has to be fetched
    record Missing(Content.File content, RelativePath path, Optional<Staging.Copy> copy) implements StepResult {}

    /// A program has the file open for writing.
    record Busy(RelativePath path) implements StepResult {}

    /// The step is impossible at present.
    record Refused(RelativePath path, String reason) implements StepResult {}
}

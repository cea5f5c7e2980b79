package dev.lockstep.replication.kind;

import dev.lockstep.base.failure.Causes;
import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.Staging;
import java.io.IOException;
import java.util.Optional;

/// The result of a step that changes the folder.
public sealed interface StepResult {
    /// The step has succeeded. The folder and the folder index were updated.
    record Done() implements StepResult {}

    /// The step did nothing, because the folder has changed since it was scanned.
    ///
    /// @param path the path that has to be scanned again, with everything below it
    record Changed(RelativePath path) implements StepResult {}

    /// The step cannot run yet, because the file's content is not yet available on the file system of the target
    /// path.
    ///
    /// @param copy copies the content from another file system of this node; empty if it has to be fetched from a
    ///     peer
    record Missing(Content.File content, RelativePath path, Optional<Staging.Copy> copy) implements StepResult {}

    /// A worker is running the step, or is reading the file first.
    record Pending() implements StepResult {}

    /// A program has the file open for writing.
    record Busy(RelativePath path) implements StepResult {}

    /// The step cannot run at present, for the given reason.
    record Refused(RelativePath path, ErrorCode code, String reason) implements StepResult {
        public Refused(RelativePath path, String reason) {
            this(path, ErrorCode.OTHER, reason);
        }

        public Refused(RelativePath path, IOException failure) {
            this(path, ErrorCode.of(failure), Causes.message(failure));
        }
    }
}

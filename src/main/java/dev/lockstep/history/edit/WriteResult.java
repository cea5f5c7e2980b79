package dev.lockstep.history.edit;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import java.util.Optional;

/// The result of an API request that changes a file.
public sealed interface WriteResult {
    /// @param revision the new revision of the file; empty if the file was deleted
    /// @param isNew whether the path did not exist before the request
    record Done(RelativePath path, Optional<Revision> revision, boolean isNew) implements WriteResult {}

    /// @param revision the new revision of the file
    /// @param from the old revision that was restored
    record Restored(RelativePath path, Revision revision, Revision from) implements WriteResult {}

    /// The path does not have the expected revision, so nothing was changed.
    ///
    /// @param current the actual revision; empty if the file does not exist
    record Stale(RelativePath path, Optional<Revision> current) implements WriteResult {}

    /// The path at which an entry was to be created is in use.
    record Exists(RelativePath path) implements WriteResult {}

    record Missing(String reason) implements WriteResult {}

    /// No reachable node has the content.
    record Gone(String reason) implements WriteResult {}

    /// The request was refused, and the path was not changed.
    record Refused(String reason) implements WriteResult {}

    record DiskFull() implements WriteResult {}

    /// The cluster did not commit or reject the change before the timeout.
    ///
    /// @param mayHappen whether the change was proposed and may still take effect
    record NotInTime(boolean mayHappen) implements WriteResult {}
}

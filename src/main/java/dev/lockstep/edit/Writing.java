package dev.lockstep.edit;

import dev.lockstep.model.RelativePath;
import dev.lockstep.model.Revision;
import java.util.Optional;

/// The result of changing a file on request.
public sealed interface Writing {
    /// @param revision the file's new revision; empty if it was deleted
    /// @param isNew whether the path did not exist before
    record Done(RelativePath path, Optional<Revision> revision, boolean isNew) implements Writing {}

    /// @param revision the path's new revision
    /// @param from the restored revision
    record Restored(RelativePath path, Revision revision, Revision from) implements Writing {}

    /// The path does not have the expected revision; nothing was changed.
    ///
    /// @param current empty if there is no file
    record Stale(RelativePath path, Optional<Revision> current) implements Writing {}

    record Missing(String reason) implements Writing {}

    /// No reachable node has the content.
    record Gone(String reason) implements Writing {}

    /// The path was not changed.
    record Refused(String reason) implements Writing {}

    /// This node's disk is full.
    record NoRoom() implements Writing {}

    /// The cluster did not decide in time.
    ///
    /// @param mayHappen whether the change was proposed and may still take effect
    record NotInTime(boolean mayHappen) implements Writing {}
}

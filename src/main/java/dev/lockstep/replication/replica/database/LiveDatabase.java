package dev.lockstep.replication.replica.database;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.sqlite.DatabaseFiles;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// What the control loop knows about one database beyond its index records. All its hard links share this object. Times
/// are those of the monotonic clock, unless a field says otherwise.
final class LiveDatabase {
    final Inode file;
    final CaptureFailures failures = new CaptureFailures();
    final DatabaseOrder.Progress progress;
    /// The name under which programs have used it last.
    RelativePath path;

    Content.@Nullable File image;
    /// A checksum of the image and of the stat data that prove it, or 0.
    long proof;
    /// The stat data of the latest image, even if they were too recent to prove it. Null before the first capture.
    DatabaseFiles.@Nullable Stamps capturedStamps;

    /// The time of the last write that the image contains, in nanoseconds since 1970.
    long writtenNanos;
    /// Whether the `Observation` has the image.
    boolean isSeen;

    boolean isOutdated;
    /// When the first change was found that the image lacks, and the first that the image before it lacks.
    long outdatedSinceNanos;

    long imageSinceNanos;
    Worker worker = Worker.NONE;
    /// The numbers of the last request for an immediate image, and of the last one that a capture has answered.
    long demanded;

    long satisfied;

    @Nullable
    FailedUpdate failedUpdate;

    /// @param untilNanos when the update is tried again
    record FailedUpdate(IOException error, long untilNanos) {}

    /// What a worker is doing with the database.
    enum Worker {
        NONE,
        CAPTURES,
        UPDATES
    }

    LiveDatabase(Inode file, RelativePath path, DatabaseOrder.Progress progress) {
        this.file = file;
        this.path = path;
        this.progress = progress;
    }

    boolean isBusy() {
        return worker != Worker.NONE;
    }

    boolean isDemanded() {
        return satisfied < demanded;
    }

    /// Returns whether the files have not changed since the image was taken.
    boolean isProven(DatabaseFiles.Stamps stamps) {
        return image != null && proof == stamps.proofOf(image);
    }
}

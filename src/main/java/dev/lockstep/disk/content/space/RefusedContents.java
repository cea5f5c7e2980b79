package dev.lockstep.disk.content.space;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/// Delays retries with exponential backoff after a downloaded file could not be written to disk. Without the
/// delay, the same data would be transferred over the network again and again. Thread-safe.
public final class RefusedContents {
    public static final Duration PAUSE_MAX = Duration.ofMinutes(2);

    private static final Duration FIRST_PAUSE = Duration.ofSeconds(1);
    private static final int GROWTH = 4;
    /// The maximum number of remembered failures. Beyond this number, the oldest failure is forgotten.
    private static final int CONTENTS_MAX = 16_384;

    private final InstantSource clock;
    private final SequencedMap<Digest, Refusal> refusals = new LinkedHashMap<>();

    private record Refusal(ErrorCode code, String reason, Instant at, Duration pause) {}

    public RefusedContents(InstantSource clock) {
        this.clock = clock;
    }

    /// Checks whether this node may try again to write a file whose last write failed. A retry is allowed once
    /// the backoff delay has passed, or if the clock was set back.
    ///
    /// @throws WriteRefused if the delay has not passed yet
    public synchronized void requireDue(Digest content) throws WriteRefused {
        Refusal last = refusals.get(content);
        Duration since = last == null ? null : Duration.between(last.at(), clock.instant());
        if (last != null && since != null && !since.isNegative() && since.compareTo(last.pause()) < 0) {
            throw new WriteRefused(last.code(), last.reason());
        }
    }

    /// Runs an operation that writes file data. If the operation fails, starts or lengthens the delay before the
    /// next retry.
    ///
    /// @param content the content that is written, or null if its digest is not known yet
    public <T> T write(Content.@Nullable File content, Io.Supplier<T> writing) throws IOException {
        try {
            return writing.get();
        } catch (FolderException error) {
            // Another thread has moved the file away. That is not a disk failure, so no backoff is needed.
            if (error.errno() == Errno.NOT_FOUND) {
                throw error;
            }
            WriteRefused refused = WriteRefused.by(error);
            if (content != null) {
                note(content.digest(), refused);
            }
            throw refused;
        }
    }

    private synchronized void note(Digest content, WriteRefused refused) {
        Refusal last = refusals.remove(content);
        Duration pause = last == null ? FIRST_PAUSE : last.pause().multipliedBy(GROWTH);
        Duration capped = pause.compareTo(PAUSE_MAX) < 0 ? pause : PAUSE_MAX;
        refusals.put(content, new Refusal(refused.code(), refused.detail(), clock.instant(), capped));
        if (refusals.size() > CONTENTS_MAX) {
            refusals.pollFirstEntry();
        }
    }

    public synchronized void stored(Digest content) {
        refusals.remove(content);
    }
}

package dev.lockstep.interfaces.cli.hooks;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// The progress of one hook. It is stored durably, so that the hook resumes from this state after a crash.
///
/// @param index the hook has run successfully for all matching changes up to this log index
/// @param ran    the log index and time of the last run; null if the hook has never run
/// @param result the human-readable result of the last run
/// @param failed the time since which the hook has been failing; null if it is not failing
record HookState(
        String index,
        @Nullable Ran ran,
        @Nullable String result,
        @Nullable Instant failed) {
    record Ran(String index, Instant time) {}

    HookState at(String later) {
        return new HookState(later, ran, result, failed);
    }

    /// @return the saved state, or null if the hook is new
    /// @throws IOException if the file is damaged; silently starting from scratch could skip changes
    static @Nullable HookState read(Path file) throws IOException {
        if (!Files.exists(file)) {
            return null;
        }
        try {
            JsonNode stored = JsonMapper.shared().readTree(Files.readString(file));
            return new HookState(
                    Long.toString(stored.required("index").asLong()),
                    stored.path("ranIndex").isString()
                            ? new Ran(
                                    stored.path("ranIndex").asString(),
                                    Instant.parse(stored.path("ranTime").asString()))
                            : null,
                    stored.path("result").isString() ? stored.path("result").asString() : null,
                    stored.path("failed").isString()
                            ? Instant.parse(stored.path("failed").asString())
                            : null);
        } catch (JacksonException | IllegalArgumentException | java.time.DateTimeException damaged) {
            throw new IOException(
                    "the hook's state file " + file + " is damaged; remove it to reset the hook", damaged);
        }
    }

    void write(Path file) throws IOException {
        var json = JsonMapper.shared().createObjectNode();
        json.put("index", Long.parseLong(index));
        if (ran != null) {
            json.put("ranIndex", ran.index()).put("ranTime", ran.time().toString());
        }
        json.put("result", result);
        json.put("failed", failed == null ? null : failed.toString());
        new DurableFiles().write(file, Bytes.utf8(json.toString()));
    }
}

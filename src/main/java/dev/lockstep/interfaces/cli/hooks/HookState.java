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

/// Progress of one hook. Durable: after a kill the hook continues from it.
///
/// @param index  the log index up to which all changes were handled
/// @param ran    the log index and time of the last run; null if it never ran
/// @param result of the last run, for people
/// @param failed since when it fails, null if it does not
record HookState(
        String index,
        @Nullable Ran ran,
        @Nullable String result,
        @Nullable Instant failed) {
    record Ran(String index, Instant time) {}

    HookState at(String later) {
        return new HookState(later, ran, result, failed);
    }

    /// @return null if the hook is new
    /// @throws IOException if the file is damaged: to begin anew could leave changes out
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
            throw new IOException("damaged: " + file + "; remove it to let the hook begin anew", damaged);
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

package dev.lockstep.interfaces.api;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.history.edit.Edits;
import dev.lockstep.history.edit.FileWriter;
import dev.lockstep.history.edit.Uploads;
import dev.lockstep.history.edit.WriteResult;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.api.request.AdmissionControl;
import dev.lockstep.interfaces.api.request.ApiCall;
import dev.lockstep.interfaces.api.request.ETags;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Handles the requests that upload, delete or restore files.
final class WriteResources {
    private static final int INSUFFICIENT_STORAGE = 507;
    private static final Pattern UPLOAD = Pattern.compile("[A-Za-z0-9-]{16,64}");
    private static final Pattern REST = Pattern.compile("bytes (\\d{1,18})-(\\d{1,18})/(\\d{1,18})");
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final Edits edits;
    private final Uploads uploads;

    WriteResources(Edits edits, Uploads uploads) {
        this.edits = edits;
        this.uploads = uploads;
    }

    private Edits edits(ApiCall call) {
        return edits.by(call.person().name());
    }

    void put(ApiCall call) throws IOException, InterruptedException {
        HttpServletRequest request = call.request();
        String upload = request.getHeader("Lockstep-Upload");
        long length = request.getContentLengthLong();
        // Reserve less memory for a small upload, which needs space only for its body and a copy of the body.
        call.load()
                .reserve(
                        length < 0
                                ? AdmissionControl.UPLOAD_BYTES
                                : Math.min(
                                        AdmissionControl.UPLOAD_BYTES,
                                        4 * Math.min(length, AdmissionControl.UPLOAD_BYTES)));
        Uploads.Body body = uploads.body(
                request.getInputStream(), upload == null ? "" : upload(upload, call), offset(request), length);
        RelativePath path = call.path();
        tell(
                edits(call)
                        .files()
                        .put(path, body, condition(call), call.clearance().ofNew(path), TIMEOUT),
                call);
    }

    /// Returns the offset at which a resumed upload continues. `curl -C` sends the offset in `Content-Range`.
    private static long offset(HttpServletRequest request) {
        String given = request.getHeader("Lockstep-Offset");
        long offset = ApiCall.number("Lockstep-Offset", given, 0, 0, Long.MAX_VALUE);
        String range = request.getHeader("Content-Range");
        if (range == null) {
            return offset;
        }
        Matcher rest = REST.matcher(range);
        if (request.getHeader("Lockstep-Upload") == null
                || !rest.matches()
                || Long.parseLong(rest.group(2)) + 1 != Long.parseLong(rest.group(3))) {
            throw new IllegalArgumentException(
                    "partial writes are not supported; use Content-Range only together with the header"
                            + " Lockstep-Upload, and for a range that extends to the end of the file");
        }
        if (given != null && offset != Long.parseLong(rest.group(1))) {
            throw new IllegalArgumentException(
                    "Content-Range and Lockstep-Offset specify different offsets; send only one of these headers");
        }
        return Long.parseLong(rest.group(1));
    }

    private static FileWriter.Condition condition(ApiCall call) {
        return call.clearance().condition(ETags.condition(call.request()));
    }

    /// Returns the key of an upload. The key includes the caller's name, so that a user cannot resume or cancel
    /// another user's upload.
    private static String upload(String name, ApiCall call) {
        if (!UPLOAD.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "an upload id must consist of 16 to 64 letters, digits and hyphens, for example a UUID");
        }
        return name + " " + call.person().name();
    }

    void uploaded(ApiCall call) throws IOException {
        call.json(Map.of("received", uploads.receivedBytes(upload(call.path().toString(), call))));
    }

    void cancel(ApiCall call) {
        uploads.cancel(upload(call.path().toString(), call));
        call.response().setStatus(HttpServletResponse.SC_NO_CONTENT);
    }

    void delete(ApiCall call) throws IOException, InterruptedException {
        tell(edits(call).files().delete(call.path(), condition(call), TIMEOUT), call);
    }

    void restore(ApiCall call) throws IOException, InterruptedException {
        tell(
                edits(call)
                        .restorer()
                        .restore(
                                call.path(),
                                ApiCall.revision(call.request()),
                                condition(call),
                                call.clearance().ofRestored(call.path()),
                                call.timeout()),
                call);
    }

    static void tell(WriteResult result, ApiCall call) throws IOException {
        switch (result) {
            case WriteResult.Done(RelativePath path, Optional<Revision> revision, boolean isNew) -> {
                if (revision.isEmpty()) {
                    call.response().setStatus(HttpServletResponse.SC_NO_CONTENT);
                    return;
                }
                call.response().setHeader("ETag", ETags.of(revision.get()));
                Map<String, String> shown = new LinkedHashMap<>();
                shown.put("path", path.toString());
                shown.put("revision", revision.get().toString());
                call.json(isNew ? HttpServletResponse.SC_CREATED : HttpServletResponse.SC_OK, shown);
            }
            case WriteResult.Restored(RelativePath path, Revision revision, Revision from) -> {
                call.response().setHeader("ETag", ETags.of(revision));
                call.json(new Responses.Restoration(path.toString(), revision.toString(), from.toString()));
            }
            case WriteResult.Gone(String reason) -> call.error(HttpServletResponse.SC_GONE, reason);
            case WriteResult.Stale(RelativePath path, Optional<Revision> current) ->
                call.error(
                        HttpServletResponse.SC_PRECONDITION_FAILED,
                        current.map(revision -> path + " has revision " + revision
                                        + ", but the request expected a different revision or no file")
                                .orElse(path + " does not exist, but the request expected an existing file"));
            case WriteResult.Missing(String reason) -> call.error(HttpServletResponse.SC_NOT_FOUND, reason);
            case WriteResult.Refused(String reason) -> call.error(HttpServletResponse.SC_CONFLICT, reason);
            case WriteResult.Exists(RelativePath path) ->
                call.error(
                        HttpServletResponse.SC_CONFLICT,
                        ErrorCode.ALREADY_EXISTS,
                        (path.isRoot() ? "/" : path) + " is there already");
            case WriteResult.DiskFull() ->
                call.error(INSUFFICIENT_STORAGE, "this node does not have enough free disk space for the file");
            case WriteResult.NotInTime(boolean mayHappen) ->
                call.error(
                        HttpServletResponse.SC_SERVICE_UNAVAILABLE,
                        mayHappen ? ErrorCode.UNDECIDED : ErrorCode.NO_QUORUM,
                        mayHappen
                                ? "the change was not committed in time, but it may still take effect"
                                : "no quorum; nothing was changed");
        }
    }
}

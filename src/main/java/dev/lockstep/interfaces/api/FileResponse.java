package dev.lockstep.interfaces.api;

import dev.lockstep.history.query.FileRevision;
import dev.lockstep.history.query.FileRevision.Extent;
import dev.lockstep.interfaces.api.request.AdmissionControl;
import dev.lockstep.interfaces.api.request.ApiCall;
import dev.lockstep.interfaces.api.request.ETags;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.eclipse.jetty.http.ByteRange;
import org.jspecify.annotations.Nullable;

/// Sends the content of a file, either completely or as one byte range (RFC 9110, section 14). The file is sent
/// as a download or for display in the browser.
final class FileResponse {
    /// The media types, by file extension, that are safe to display inline. A file of these types cannot make a
    /// browser run scripts in the origin of the dashboard.
    private static final Map<String, String> DISPLAYED = Map.ofEntries(
            Map.entry("pdf", "application/pdf"),
            Map.entry("png", "image/png"),
            Map.entry("jpg", "image/jpeg"),
            Map.entry("jpeg", "image/jpeg"),
            Map.entry("gif", "image/gif"),
            Map.entry("webp", "image/webp"),
            Map.entry("avif", "image/avif"),
            Map.entry("mp4", "video/mp4"),
            Map.entry("m4v", "video/mp4"),
            Map.entry("mov", "video/mp4"),
            Map.entry("webm", "video/webm"),
            Map.entry("mp3", "audio/mpeg"),
            Map.entry("m4a", "audio/mp4"),
            Map.entry("ogg", "audio/ogg"),
            Map.entry("flac", "audio/flac"),
            Map.entry("wav", "audio/wav"));

    private FileResponse() {}

    /// Sends the file. The conditional headers are evaluated first, because the file does not have to be read if
    /// a condition fails.
    static void send(FileRevision file, ApiCall call) throws IOException {
        String tag = ETags.of(file.revision());
        call.response().setHeader("ETag", tag);
        call.response().setHeader("Lockstep-Kind", file.isSymlink() ? "symlink" : "file");
        if (!ETags.isWanted(call.request(), Optional.of(tag))) {
            call.error(
                    HttpServletResponse.SC_PRECONDITION_FAILED,
                    "If-Match does not match: the file has revision " + file.revision());
        } else if (ETags.isKnown(call.request(), tag)) {
            call.response().setStatus(HttpServletResponse.SC_NOT_MODIFIED);
        } else {
            send(file, ranges(file, call.request()), call);
        }
    }

    private static void send(FileRevision file, @Nullable List<ByteRange> ranges, ApiCall call) throws IOException {
        HttpServletResponse response = call.response();
        long size = file.sizeBytes();
        if (ranges != null && ranges.isEmpty()) {
            response.setHeader("Content-Range", ByteRange.toNonSatisfiableHeaderValue(size));
            response.setStatus(HttpServletResponse.SC_REQUESTED_RANGE_NOT_SATISFIABLE);
            return;
        }
        ByteRange range = ranges == null ? new ByteRange(0, size - 1) : ranges.getFirst();
        call.load().reserve(call.isHead() ? 0 : Math.min(range.getLength(), AdmissionControl.DOWNLOAD_BYTES));
        Optional<String> gone = file.open(call.isHead() ? Extent.NONE : ranges == null ? Extent.WHOLE : Extent.PART);
        call.load().endTurn();
        if (gone.isPresent()) {
            response.setHeader("Cache-Control", "no-store");
            call.error(HttpServletResponse.SC_GONE, gone.get());
            return;
        }
        if (ranges != null) {
            response.setHeader("Content-Range", range.toHeaderValue(size));
            response.setStatus(HttpServletResponse.SC_PARTIAL_CONTENT);
        }
        String name = call.path().name().toString().toLowerCase(Locale.ROOT);
        String type =
                call.parameter("show").isEmpty() ? null : DISPLAYED.get(name.substring(name.lastIndexOf('.') + 1));
        response.setContentType(type == null ? "application/octet-stream" : type);
        response.setHeader("Content-Disposition", type == null ? "attachment" : "inline");
        if (type != null) {
            // Allow the dashboard to show the file in a frame. The default Content-Security-Policy forbids
            // framing, and browsers apply that policy to their built-in file viewers too.
            response.setHeader("Content-Security-Policy", "frame-ancestors 'self'");
        }
        response.setHeader("Accept-Ranges", "bytes");
        response.setContentLengthLong(range.getLength());
        if (!call.isHead()) {
            file.writeTo(response.getOutputStream(), range.first(), range.last() + 1);
        }
    }

    /// Returns the requested byte range, or null to send the whole file. A request for several ranges also gets
    /// the whole file.
    private static @Nullable List<ByteRange> ranges(FileRevision file, HttpServletRequest request) {
        String range = request.getHeader("Range");
        String ifSame = request.getHeader("If-Range");
        boolean isOne = range != null && range.matches("bytes=(\\d{1,18}-\\d{0,18}|-\\d{1,18})");
        return isOne && file.sizeBytes() > 0 && (ifSame == null || ifSame.equals(ETags.of(file.revision())))
                ? ByteRange.parse(List.of(range), file.sizeBytes())
                : null;
    }
}

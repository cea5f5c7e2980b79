package dev.lockstep.interfaces.api;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.interfaces.api.request.ApiCall;
import dev.lockstep.interfaces.api.request.ETags;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Serves the static files of the dashboard, which are bundled with the program. Thread-safe.
final class DashboardFiles {
    /// The page that is shown when a sign-in link has already been used or has expired.
    static final String USED_LINK = "/used-link.html";

    private static final String ROOT = "dashboard";
    private static final Pattern PATH =
            Pattern.compile("(?:/[A-Za-z0-9_-]+)*/[A-Za-z0-9_-][A-Za-z0-9_.-]*\\.([a-z0-9]+)");
    private static final Map<String, String> TYPES = Map.of(
            "html", "text/html;charset=utf-8",
            "js", "text/javascript;charset=utf-8",
            "css", "text/css;charset=utf-8",
            "svg", "image/svg+xml",
            "png", "image/png");
    private static final String POLICY =
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob:;"
                    + " connect-src 'self'; media-src 'self'; frame-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    /// Caches each file after its first request. The cache needs no limit, because the files are few and small.
    private final Map<String, Page> pages = new ConcurrentHashMap<>();

    private record Page(String type, String tag, Bytes bytes) {}

    boolean has(String uri) throws IOException {
        return page(uri) != null;
    }

    void send(ApiCall call) throws IOException {
        send(call.request().getRequestURI(), call);
    }

    /// Sends a file of the dashboard.
    ///
    /// @param uri the URI of an existing file, which may differ from the URI of the request
    void send(String uri, ApiCall call) throws IOException {
        HttpServletResponse response = call.response();
        Page page = Objects.requireNonNull(page(uri));
        response.setHeader("Content-Security-Policy", POLICY);
        response.setHeader("Referrer-Policy", "no-referrer");
        response.setHeader("Cache-Control", "no-cache");
        response.setHeader("ETag", page.tag());
        if (ETags.isKnown(call.request(), page.tag())) {
            response.setStatus(HttpServletResponse.SC_NOT_MODIFIED);
            return;
        }
        response.setContentType(page.type());
        response.setContentLength(page.bytes().size());
        if (!call.isHead()) {
            response.getOutputStream().write(page.bytes().unsafeArray());
        }
    }

    private @Nullable Page page(String uri) throws IOException {
        String path = uri.equals("/") ? "/index.html" : uri;
        Matcher matcher = PATH.matcher(path);
        String type = matcher.matches() ? TYPES.get(matcher.group(1)) : null;
        if (type == null) {
            return null;
        }
        Page known = pages.get(path);
        if (known != null) {
            return known;
        }
        try (InputStream file = DashboardFiles.class.getClassLoader().getResourceAsStream(ROOT + path)) {
            if (file == null) {
                return null;
            }
            Bytes bytes = Bytes.wrap(file.readAllBytes());
            Page page = new Page(type, '"' + Digest.of(bytes).toString() + '"', bytes);
            pages.put(path, page);
            return page;
        }
    }
}

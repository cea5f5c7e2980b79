package dev.lockstep.interfaces.api;

import dev.lockstep.interfaces.api.request.AdmissionControl;
import dev.lockstep.interfaces.api.request.ApiCall;
import dev.lockstep.interfaces.api.request.Authorizer;
import dev.lockstep.interfaces.api.request.Fields;
import dev.lockstep.interfaces.api.request.Role;
import dev.lockstep.interfaces.api.request.Route;
import dev.lockstep.interfaces.node.Node;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Dispatches each request to its [Route], after the [Authorizer] and the [AdmissionControl] have accepted the
/// request.
///
/// A request can change data only if it is a PUT, a DELETE, or a POST with a JSON content type. This rule
/// protects against cross-site request forgery, because browsers do not send such requests to another origin
/// without a preflight request.
final class ApiServlet extends HttpServlet {
    private static final int BODY_BYTES_MAX = 64 << 10;
    private static final Pattern JSON_TYPE = Pattern.compile("(?i)application/json\\s*(;.*)?");
    private static final Logger log = LoggerFactory.getLogger(ApiServlet.class);

    private final transient Node node;
    private final transient Routes routes;
    private final transient Authorizer authorizer;
    private final transient AdmissionControl load = new AdmissionControl();

    ApiServlet(Node node, Routes routes, Authorizer authorizer) {
        this.node = node;
        this.routes = routes;
        this.authorizer = authorizer;
    }

    @Override
    protected void service(HttpServletRequest request, HttpServletResponse response) throws IOException {
        protect(response);
        try {
            Route route = route(request);
            switch (authorizer.decide(request, route)) {
                case Authorizer.Pass pass -> admit(route, pass, request, response);
                case Authorizer.Refusal(int status, String reason) -> {
                    if (status == HttpServletResponse.SC_UNAUTHORIZED) {
                        Authorizer.challenge(request, response);
                    } else if (status == HttpServletResponse.SC_SERVICE_UNAVAILABLE) {
                        response.setIntHeader("Retry-After", 1);
                    }
                    ApiCall.error(response, status, reason);
                }
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            fail(response, HttpServletResponse.SC_SERVICE_UNAVAILABLE, "the node is shutting down");
        } catch (JacksonException malformed) {
            fail(response, HttpServletResponse.SC_BAD_REQUEST, "the request body is not valid JSON");
        } catch (IllegalArgumentException malformed) {
            fail(response, HttpServletResponse.SC_BAD_REQUEST, String.valueOf(malformed.getMessage()));
        } catch (CompletionException late) {
            // A timeout is normal on a busy node, and the response reports it to the client.
            log.atLevel(late.getCause() instanceof TimeoutException ? Level.DEBUG : Level.WARN)
                    .addKeyValue("cause", String.valueOf(late.getCause()))
                    .log("the node did not answer a request in time");
            fail(response, HttpServletResponse.SC_SERVICE_UNAVAILABLE, "the node did not answer in time");
        } catch (AdmissionControl.Busy busy) {
            fail(response, HttpServletResponse.SC_SERVICE_UNAVAILABLE, String.valueOf(busy.getMessage()));
        } catch (IOException failed) {
            fail(response, HttpServletResponse.SC_INTERNAL_SERVER_ERROR, String.valueOf(failed.getMessage()));
        }
    }

    private static void protect(HttpServletResponse response) {
        response.setHeader("X-Content-Type-Options", "nosniff");
        response.setHeader("Cache-Control", "no-store");
        response.setHeader("Cross-Origin-Resource-Policy", "same-origin");
        response.setHeader("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'");
    }

    /// Replaces the response with an error. If part of the response has already been sent, this method aborts the
    /// response instead, so that the client cannot mistake the partial response for a complete one.
    private static void fail(HttpServletResponse response, int status, String reason) throws IOException {
        if (response.isCommitted()) {
            throw new IOException(reason);
        }
        response.reset();
        protect(response);
        if (status == HttpServletResponse.SC_SERVICE_UNAVAILABLE) {
            response.setIntHeader("Retry-After", 1);
        }
        ApiCall.error(response, status, reason);
    }

    /// Returns the route of the request. For an unknown URL or method, returns a placeholder route that is
    /// authorized like a real route. Unauthenticated clients therefore cannot discover which routes exist.
    private Route route(HttpServletRequest request) throws IOException {
        String uri = request.getRequestURI();
        String method = request.getMethod().equals("HEAD") ? "GET" : request.getMethod();
        List<Route> all = routes.at(uri);
        return all.stream()
                .filter(route -> route.method().equals(method))
                .findFirst()
                .orElseGet(() -> new Route(
                        "",
                        uri,
                        uri.startsWith("/v1") ? Role.READ : Role.ANYBODY,
                        Route.Needs.NOTHING,
                        new Route.GuestRule.Allowed(Fields.of("")),
                        call -> unknown(all, call)));
    }

    private static void unknown(List<Route> others, ApiCall call) throws IOException {
        if (others.isEmpty()) {
            call.error(HttpServletResponse.SC_NOT_FOUND, "no such resource");
            return;
        }
        String allowed = others.stream()
                .map(Route::method)
                .collect(Collectors.joining(", "))
                .replace("GET", "GET, HEAD");
        call.response().setHeader("Allow", allowed);
        call.error(HttpServletResponse.SC_METHOD_NOT_ALLOWED, "method not allowed; this resource supports " + allowed);
    }

    /// Answers a request, unless it comes from a mirror that exceeds the limit on their number.
    private void admit(Route route, Authorizer.Pass pass, HttpServletRequest request, HttpServletResponse response)
            throws IOException, InterruptedException {
        String mirror =
                ServedMirrors.name(request, pass.person(), pass.clearance()).orElse(null);
        if (mirror == null) {
            answer(route, pass, load.share(pass.clearance().isGuest()), request, response);
        } else if (routes.mirrors().tryEnter(mirror)) {
            try {
                answer(route, pass, load.shareOfMirror(), request, response);
            } finally {
                routes.mirrors().leave(mirror);
            }
        } else {
            response.setHeader("Retry-After", Long.toString(ServedMirrors.SILENCE_MAX.toSeconds()));
            response.setHeader("Connection", "close");
            ApiCall.error(
                    response,
                    HttpServletResponse.SC_SERVICE_UNAVAILABLE,
                    "this server already serves " + ServedMirrors.COUNT_MAX
                            + " mirrors, which is its limit; use another server");
        }
    }

    private void answer(
            Route route,
            Authorizer.Pass pass,
            AdmissionControl.Share share,
            HttpServletRequest request,
            HttpServletResponse response)
            throws IOException, InterruptedException {
        boolean isRefused = switch (route.needs()) {
            case NOTHING -> false;
            case FOLDER -> node.isWitness();
            case WRITER -> node.refusal().isPresent();
        };
        if (isRefused) {
            ApiCall.error(
                    response, HttpServletResponse.SC_CONFLICT, node.refusal().orElseThrow());
            return;
        }
        try (share) {
            int addressBytes = request.getRequestURI().length()
                    + Objects.toString(request.getQueryString(), "").length();
            share.reserve((long) AdmissionControl.PARSED * addressBytes);
            boolean hasBody = route.method().equals("POST");
            JsonNode body = hasBody
                    ? body(request, response, share)
                    : JsonMapper.shared().createObjectNode();
            if (body != null) {
                route.handler().answer(new ApiCall(request, response, pass, share, body));
            }
        }
    }

    /// Reads and parses the JSON body. Returns null if the body was rejected and an error response has been sent.
    private static @Nullable JsonNode body(
            HttpServletRequest request, HttpServletResponse response, AdmissionControl.Share share) throws IOException {
        String type = request.getContentType();
        if (type == null || !JSON_TYPE.matcher(type).matches()) {
            ApiCall.error(
                    response,
                    HttpServletResponse.SC_UNSUPPORTED_MEDIA_TYPE,
                    "a POST request requires the header Content-Type: application/json");
            return null;
        }
        long length = request.getContentLengthLong();
        boolean isChunked = request.getHeader("Transfer-Encoding") != null;
        share.reserve(isChunked || length > BODY_BYTES_MAX ? BODY_BYTES_MAX : length);
        byte[] body = request.getInputStream()
                .readNBytes(isChunked ? BODY_BYTES_MAX + 1 : Math.clamp(length, 0, BODY_BYTES_MAX + 1));
        if (body.length > BODY_BYTES_MAX) {
            ApiCall.error(response, HttpServletResponse.SC_REQUEST_ENTITY_TOO_LARGE, "the request body is too large");
            return null;
        }
        share.reserve((long) AdmissionControl.PARSED * body.length);
        return body.length == 0
                ? JsonMapper.shared().createObjectNode()
                : JsonMapper.shared().readTree(body);
    }
}

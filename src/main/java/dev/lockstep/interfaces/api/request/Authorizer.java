package dev.lockstep.interfaces.api.request;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.records.ClusterCredential;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.node.Node;
import dev.lockstep.interfaces.node.checks.FolderAccess;
import dev.lockstep.interfaces.node.checks.FolderAccess.Wish;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Decides whether a request may use its [Route]. The class `Routes` defines which role each route requires, and
/// whether users without a role may use the route.
///
/// 1. Requests from other websites are refused (CSRF). Plain HTTP requests for a host name other than loopback
///    are also refused (DNS rebinding).
/// 2. A request that uses TLS or sends a credential needs a [Role], which [Access] or [ClusterAccess] looks up.
///    This covers all requests from other machines. A credential for one directory (a *confined* credential) may
///    use only the routes and parameters that are marked for it, and only for paths in that directory.
/// 3. For any other request, the kernel identifies the local user ([Callers]). Root, the node's own user and the
///    members of the group `lockstep` may do everything. All other users are guests: [Clearance] limits them to
///    the files that the file permissions allow, and [Fields] filters their responses. A request that is
///    forwarded by a proxy running as root needs a credential.
public final class Authorizer {
    public static final String SIGN_IN = "/login";

    private static final Set<String> LOOPBACK = Set.of("localhost", "127.0.0.1", "[::1]");
    private static final Pattern AUTHORITY = Pattern.compile("(\\[[^]]*]|[^:]*)(?::\\d{1,5})?");
    private static final String BEARER = "Bearer ";

    /// Headers that proxies add to the requests that they forward.
    private static final List<String> PROXIES = List.of("Forwarded", "Via", "X-Forwarded-For");

    private final Node node;
    private final Access access;
    private final Callers callers;

    public sealed interface Decision {}

    /// The decision to allow a request.
    ///
    /// @param shown the response fields that the caller may see, or null if the caller may see all fields
    public record Pass(
            Person person, Clearance clearance, @Nullable Fields shown) implements Decision {}

    /// The decision to refuse a request.
    ///
    /// @param status the HTTP status of the response
    public record Refusal(int status, String reason) implements Decision {}

    public Authorizer(Node node, Access access, Callers callers) {
        this.node = node;
        this.access = access;
        this.callers = callers;
    }

    public Decision decide(HttpServletRequest request, Route route) throws IOException, InterruptedException {
        String host = request.getHeader("Host");
        if (!request.isSecure() && (host == null || !isLoopback(host))) {
            return forbidden("the Host header does not name this node");
        }
        if (isOfForeignPage(request)) {
            return forbidden("cross-origin requests from other websites are not allowed");
        }
        if (route.role() == Role.ANYBODY) {
            return pass(new Person("", Role.ANYBODY));
        }
        return needsRole(request) ? byRole(request, route) : byLocalUser(request, route);
    }

    /// Returns whether the caller is identified by a session or credential instead of by the kernel.
    public static boolean needsRole(HttpServletRequest request) {
        return request.isSecure() || request.getHeader("Authorization") != null;
    }

    private static Refusal forbidden(String reason) {
        return new Refusal(HttpServletResponse.SC_FORBIDDEN, reason);
    }

    private Pass pass(Person person) {
        return new Pass(person, new Clearance(node, OptionalInt.empty(), null), null);
    }

    /// Returns whether a `Host` header names the loopback address. Any port is accepted, because an `ssh -L`
    /// tunnel may use a different port than this node.
    private static boolean isLoopback(String authority) {
        Matcher parts = AUTHORITY.matcher(authority);
        return parts.matches() && LOOPBACK.contains(parts.group(1).toLowerCase(Locale.ROOT));
    }

    /// Returns whether the request comes from another website, according to the headers that browsers set.
    /// `Sec-Fetch-Site` takes precedence, because only the browser can compare the origins when the node is
    /// behind a proxy. Other websites may link to the dashboard.
    private static boolean isOfForeignPage(HttpServletRequest request) {
        String site = request.getHeader("Sec-Fetch-Site");
        if ("same-origin".equals(site)) {
            return false;
        }
        String origin = request.getHeader("Origin");
        String own = (request.isSecure() ? "https://" : "http://") + request.getHeader("Host");
        boolean isLink = "navigate".equals(request.getHeader("Sec-Fetch-Mode"))
                && Set.of("/", SIGN_IN).contains(request.getRequestURI());
        return (origin != null && !origin.equals(own)) || !(site == null || site.equals("none") || isLink);
    }

    private Decision byLocalUser(HttpServletRequest request, Route route) throws IOException, InterruptedException {
        OptionalInt user = callers.user(request);
        if (user.isEmpty()) {
            return new Refusal(
                    HttpServletResponse.SC_UNAUTHORIZED,
                    "cannot identify the local user who sent this request; send a secret from `lockstep access add`"
                            + " as a bearer token");
        }
        if (user.getAsInt() == 0 && PROXIES.stream().anyMatch(name -> request.getHeader(name) != null)) {
            return new Refusal(
                    HttpServletResponse.SC_UNAUTHORIZED,
                    "this request was forwarded by a proxy that runs as root; configure the proxy to send a secret"
                            + " from `lockstep access add` as a bearer token");
        }
        String name = node.folderAccess().name(user.getAsInt());
        return node.folderAccess().isAdministrator(user.getAsInt())
                ? pass(new Person(name, Role.ADMIN))
                : asGuest(request, route, new Person(name, null), new Clearance(node, user, null));
    }

    private static Decision asGuest(HttpServletRequest request, Route route, Person guest, Clearance clearance)
            throws IOException, InterruptedException {
        return switch (route.guests()) {
            case Route.GuestRule.Refused() ->
                forbidden("only administrators may do this: " + FolderAccess.ADMINISTRATORS);
            case Route.GuestRule.Allowed(Fields shown) -> new Pass(guest, clearance, shown);
            case Route.GuestRule.AsOnDisk _
            when request.getParameter("at") != null ->
                forbidden("only administrators may read the folder as it was at an earlier time; request a specific"
                        + " revision of the file instead (" + FolderAccess.ADMINISTRATORS + ")");
            case Route.GuestRule.AsOnDisk(Wish wish, Fields shown) ->
                clearance
                        .refusal(wish, PathParameter.of(request), ApiCall.revision(request))
                        .<Decision>map(Authorizer::forbidden)
                        .orElseGet(() -> new Pass(guest, clearance, shown));
        };
    }

    private Decision byRole(HttpServletRequest request, Route route) throws InterruptedException {
        Optional<Person> person = person(request, access);
        if (person.isPresent()) {
            return withRole(pass(person.get()), route);
        }
        Optional<String> secret = secret(request);
        if (secret.isEmpty()) {
            return unauthorized();
        }
        return switch (new ClusterAccess(node).check(Access.digest(secret.get()))) {
            case ClusterAccess.Authentication.Accepted(ClusterCredential credential) ->
                byClusterCredential(request, route, credential);
            case ClusterAccess.Authentication.Unknown() -> unauthorized();
            case ClusterAccess.Authentication.NoQuorum(boolean isKnown)
            when !isKnown && request.getHeader(Responses.MIRROR_HEADER) == null -> unauthorized();
            case ClusterAccess.Authentication.NoQuorum _ ->
                new Refusal(
                        HttpServletResponse.SC_SERVICE_UNAVAILABLE,
                        "this server has no quorum or is still catching up, so it cannot check the credential;"
                                + " try another server");
        };
    }

    private static Refusal unauthorized() {
        return new Refusal(
                HttpServletResponse.SC_UNAUTHORIZED,
                "sign in with the link that `lockstep dashboard` prints, or send a secret from `lockstep access"
                        + " add` as a bearer token");
    }

    private static Decision withRole(Pass pass, Route route) {
        return pass.person().may(route.role())
                ? pass
                : forbidden("this request requires the role " + route.role() + ", but your role is "
                        + pass.person().role());
    }

    private Decision byClusterCredential(HttpServletRequest request, Route route, ClusterCredential credential) {
        Pass pass = new Pass(
                new Person(credential.name(), Role.parse(credential.role())),
                new Clearance(node, OptionalInt.empty(), credential),
                null);
        RelativePath directory = credential.directory().orElse(null);
        if (directory == null) {
            return withRole(pass, route);
        }
        Set<String> parameters = route.confinedParameters().orElse(null);
        if (parameters == null || !PathParameter.of(request).startsWith(directory)) {
            return forbidden("this credential may only read the files in /" + directory);
        }
        return parameters.containsAll(request.getParameterMap().keySet())
                ? withRole(pass, route)
                : forbidden("a credential for one directory may use only these parameters: "
                        + String.join(", ", new TreeSet<>(parameters)));
    }

    private static Optional<String> secret(HttpServletRequest request) {
        return Optional.ofNullable(request.getHeader("Authorization"))
                .filter(header -> header.regionMatches(true, 0, BEARER, 0, BEARER.length()))
                .map(header -> header.substring(BEARER.length()).strip());
    }

    /// Returns the person that the request's session, or its credential of this node, belongs to.
    public static Optional<Person> person(HttpServletRequest request, Access access) {
        Optional<String> secret = secret(request);
        if (secret.isPresent()) {
            return access.ofSecret(secret.get());
        }
        return Stream.ofNullable(request.getCookies())
                .flatMap(Stream::of)
                .filter(cookie -> cookie.getName().equals(access.cookie()))
                .findFirst()
                .flatMap(cookie -> access.ofSession(cookie.getValue()));
    }

    /// Sets status 401 with a `Bearer` challenge (RFC 6750, section 3). This scheme does not make browsers prompt
    /// for a password.
    public static void challenge(HttpServletRequest request, HttpServletResponse response) {
        response.setStatus(HttpServletResponse.SC_UNAUTHORIZED);
        boolean isRefused = request.getHeader("Authorization") != null;
        response.setHeader(
                "WWW-Authenticate", BEARER + "realm=\"lockstep\"" + (isRefused ? ", error=\"invalid_token\"" : ""));
    }
}

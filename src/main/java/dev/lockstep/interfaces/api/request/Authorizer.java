package dev.lockstep.interfaces.api.request;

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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Decides whether a request may use its [Route]; `Routes` has the role and the guest rule of each.
///
/// 1. Requests of foreign web pages are refused (CSRF), and so is plain HTTP for another host name (DNS rebinding).
/// 2. Over TLS, as from other machines, or with a credential, the sender needs a [Role], which [Access] looks up.
/// 3. Otherwise the kernel names the local user ([Callers]). Root, the node's own user and the group `lockstep` may
///    do everything. The others are guests: [Clearance] allows them the files that the disk would, and [Fields]
///    filters their answers. A request that a proxy of root passes on needs a credential.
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

    /// @param shown the fields of the answer that the sender may see; null for all
    public record Pass(
            Person person, Clearance clearance, @Nullable Fields shown) implements Decision {}

    /// @param status HTTP status of the response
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
            return forbidden("requests of foreign web pages are refused");
        }
        if (route.role() == Role.ANYBODY) {
            return pass(new Person("", Role.ANYBODY));
        }
        return needsRole(request) ? byRole(request, route) : byLocalUser(request, route);
    }

    /// Whether a session or credential identifies the sender, and not the kernel.
    public static boolean needsRole(HttpServletRequest request) {
        return request.isSecure() || request.getHeader("Authorization") != null;
    }

    private static Refusal forbidden(String reason) {
        return new Refusal(HttpServletResponse.SC_FORBIDDEN, reason);
    }

    private Pass pass(Person person) {
        return new Pass(person, new Clearance(node, OptionalInt.empty()), null);
    }

    /// Accepts every port, because `ssh -L` may use another one than this node.
    private static boolean isLoopback(String authority) {
        Matcher parts = AUTHORITY.matcher(authority);
        return parts.matches() && LOOPBACK.contains(parts.group(1).toLowerCase(Locale.ROOT));
    }

    /// Relies on the headers that browsers set. Behind a proxy only the browser can compare the origins. Links to
    /// the dashboard are allowed.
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
                    "the kernel does not say whose request this is; send the secret of `lockstep access add`");
        }
        if (user.getAsInt() == 0 && PROXIES.stream().anyMatch(name -> request.getHeader(name) != null)) {
            return new Refusal(
                    HttpServletResponse.SC_UNAUTHORIZED,
                    "a proxy of root passes this on for somebody; let it send the secret of `lockstep access add`");
        }
        String name = node.folderAccess().name(user.getAsInt());
        return node.folderAccess().isAdministrator(user.getAsInt())
                ? pass(new Person(name, Role.ADMIN))
                : asGuest(request, route, new Person(name, null), new Clearance(node, user));
    }

    private static Decision asGuest(HttpServletRequest request, Route route, Person guest, Clearance clearance)
            throws IOException, InterruptedException {
        return switch (route.guests()) {
            case Route.GuestRule.Refused() ->
                forbidden("only administrators may do this: " + FolderAccess.ADMINISTRATORS);
            case Route.GuestRule.Allowed(Fields shown) -> new Pass(guest, clearance, shown);
            case Route.GuestRule.AsOnDisk _
            when request.getParameter("at") != null ->
                forbidden("only administrators may read an earlier moment (" + FolderAccess.ADMINISTRATORS
                        + "); ask for a revision of the file");
            case Route.GuestRule.AsOnDisk(Wish wish, Fields shown) ->
                clearance
                        .refusal(wish, PathParameter.of(request), ApiCall.revision(request))
                        .<Decision>map(Authorizer::forbidden)
                        .orElseGet(() -> new Pass(guest, clearance, shown));
        };
    }

    private Decision byRole(HttpServletRequest request, Route route) {
        Person person = person(request, access).orElse(null);
        if (person == null) {
            return new Refusal(
                    HttpServletResponse.SC_UNAUTHORIZED,
                    "sign in by the link that `lockstep dashboard` prints, or send the secret of `lockstep access add`");
        }
        return person.may(route.role())
                ? pass(person)
                : forbidden("this needs the role " + route.role() + ", and yours is " + person.role());
    }

    /// The owner of the request's credential or session.
    public static Optional<Person> person(HttpServletRequest request, Access access) {
        String authorization = request.getHeader("Authorization");
        if (authorization != null && authorization.regionMatches(true, 0, BEARER, 0, BEARER.length())) {
            return access.ofSecret(authorization.substring(BEARER.length()).strip());
        }
        return Stream.ofNullable(request.getCookies())
                .flatMap(Stream::of)
                .filter(cookie -> cookie.getName().equals(access.cookie()))
                .findFirst()
                .flatMap(cookie -> access.ofSession(cookie.getValue()));
    }

    /// Answers 401 with the scheme for programs (RFC 6750, section 3), which does not make browsers ask for a
    /// password.
    public static void challenge(HttpServletRequest request, HttpServletResponse response) {
        response.setStatus(HttpServletResponse.SC_UNAUTHORIZED);
        boolean isRefused = request.getHeader("Authorization") != null;
        response.setHeader(
                "WWW-Authenticate", BEARER + "realm=\"lockstep\"" + (isRefused ? ", error=\"invalid_token\"" : ""));
    }
}

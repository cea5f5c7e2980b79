package dev.lockstep.interfaces.api;

import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.request.Access;
import dev.lockstep.interfaces.api.request.ApiCall;
import dev.lockstep.interfaces.api.request.Authorizer;
import dev.lockstep.interfaces.api.request.Person;
import dev.lockstep.interfaces.api.request.Role;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;

/// Serves the requests with which browsers sign in and find the dashboards of the other folders.
final class AccessResources {
    private final FolderPage own;
    private final FolderRegistry board;
    private final Supplier<String> home;
    private final DashboardFiles dashboard;

    /// @param home supplies the URL at which browsers can reach this node
    AccessResources(FolderPage own, FolderRegistry board, Supplier<String> home, DashboardFiles dashboard) {
        this.own = own;
        this.board = board;
        this.home = home;
        this.dashboard = dashboard;
    }

    void link(ApiCall call) throws IOException, InterruptedException {
        RequestBodies.SignIn asked = call.body(RequestBodies.SignIn.class);
        Role role = Role.parse(ApiCall.required("role", asked.role()));
        Person person = new Person(Objects.requireNonNullElse(asked.name(), Person.BROWSER), role);
        String page = home.get();
        boolean isOpen = page.startsWith("http://");
        call.act(() -> Optional.of(
                isOpen
                        ? page
                        : page + Authorizer.SIGN_IN.substring(1) + "?link="
                                + own.access().link(person)));
    }

    private record OpenFolder(String folder, String url, boolean isOwn) {}

    /// Lists the folders whose dashboard the caller may use. A local user gets all folders. Any other caller gets
    /// only the folders that accept the caller's session or credential.
    void folders(ApiCall call) throws IOException {
        HttpServletRequest request = call.request();
        List<OpenFolder> folders = board.pages().stream()
                .filter(page -> page.equals(own)
                        || !Authorizer.needsRole(request)
                        || Authorizer.person(request, page.access()).isPresent())
                .flatMap(page ->
                        page
                                .url(request, own)
                                .map(url -> new OpenFolder(page.folder(), url, page.equals(own)))
                                .stream())
                .toList();
        call.json(Map.of("folders", folders));
    }

    /// Signs a browser in with a one-time link, and redirects the browser to the dashboard. The redirect is
    /// relative, because a proxy may serve the dashboard under a URL prefix.
    ///
    /// One link may combine the sign-in secrets of several folders on this server. Each folder accepts only its
    /// own secrets, so a combined link grants no more access than separate links would.
    void signIn(ApiCall call) throws IOException {
        HttpServletRequest request = call.request();
        HttpServletResponse response = call.response();
        List<String> links = request.isSecure() ? call.parameters("link") : List.of();
        if (!signIn(own.access(), links, response)
                && Authorizer.person(request, own.access()).isEmpty()) {
            Authorizer.challenge(request, response);
            dashboard.send(DashboardFiles.USED_LINK, call);
            return;
        }
        for (FolderPage other : board.pages()) {
            if (!other.equals(own) && other.sharesHost(request, own)) {
                boolean _ = signIn(other.access(), links, response);
            }
        }
        response.setStatus(HttpServletResponse.SC_SEE_OTHER);
        response.setHeader("Location", "./");
    }

    /// Sets a session cookie if `access` accepts one of the sign-in links. Returns true if the cookie was set.
    private static boolean signIn(Access access, List<String> links, HttpServletResponse response) {
        Optional<String> session =
                links.stream().flatMap(link -> access.signIn(link).stream()).findFirst();
        session.ifPresent(secret -> response.addHeader(
                "Set-Cookie",
                access.cookie() + "=" + secret + "; Path=/; Secure; HttpOnly; SameSite=Strict; Max-Age="
                        + Access.SESSION_LIFE.toSeconds()));
        return session.isPresent();
    }
}

package dev.lockstep.api;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Supplier;

/// Answers requests for credentials, and signs browsers in.
final class AccessResources {
    static final String SIGN_IN = "/login";

    private final Access access;
    private final Supplier<String> home;
    private final DashboardFiles dashboard;

    /// @param home URL of this node for browsers
    AccessResources(Access access, Supplier<String> home, DashboardFiles dashboard) {
        this.access = access;
        this.home = home;
        this.dashboard = dashboard;
    }

    void list(ApiCall call) throws IOException {
        call.json(new Responses.Credentials(access.list().entrySet().stream()
                .map(one -> new Responses.Granted(one.getKey(), one.getValue().toString()))
                .toList()));
    }

    void add(ApiCall call) throws IOException, InterruptedException {
        Orders.Grant order = call.body(Orders.Grant.class);
        String name = ApiCall.required("name", order.name());
        Role role = Role.parse(ApiCall.required("role", order.role()));
        String secret = order.secret();
        call.order(() -> Optional.of(secret.isEmpty() ? access.add(name, role) : access.add(name, role, secret)));
    }

    void remove(ApiCall call) throws IOException, InterruptedException {
        String name = ApiCall.required("name", call.body(Orders.Revoke.class).name());
        call.perform(() -> {
            if (!access.remove(name)) {
                throw new IOException("there is no credential of " + name);
            }
        });
    }

    void link(ApiCall call) throws IOException, InterruptedException {
        Person person =
                new Person(call.body().path("name").asString(Person.BROWSER), Role.parse(call.required("role")));
        String page = home.get();
        boolean isOpen = page.startsWith("http://");
        call.order(() -> Optional.of(isOpen ? page : page + SIGN_IN.substring(1) + "?link=" + access.link(person)));
    }

    /// Signs in a browser by its link and redirects it to the dashboard, which a proxy may serve below a prefix.
    void signIn(ApiCall call) throws IOException {
        HttpServletRequest request = call.request();
        HttpServletResponse response = call.response();
        Optional<String> session =
                call.parameter("link").filter(_ -> request.isSecure()).flatMap(access::signIn);
        if (session.isEmpty() && Entrance.person(request, access).isEmpty()) {
            Entrance.challenge(request, response);
            dashboard.send(DashboardFiles.USED_LINK, call);
            return;
        }
        session.ifPresent(secret -> response.addHeader(
                "Set-Cookie",
                access.cookie() + "=" + secret + "; Path=/; Secure; HttpOnly; SameSite=Strict; Max-Age="
                        + Access.SESSION_LIFE.toSeconds()));
        response.setStatus(HttpServletResponse.SC_SEE_OTHER);
        response.setHeader("Location", "./");
    }
}

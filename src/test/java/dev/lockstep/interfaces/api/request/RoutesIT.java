package dev.lockstep.interfaces.api.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.interfaces.api.Guest;
import dev.lockstep.interfaces.api.LoneNode;
import dev.lockstep.interfaces.overview.ClusterView;
import dev.lockstep.it.Shell;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/// Tests every entry of the route table, so that a new route is covered without a new test.
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class RoutesIT {
    @TempDir
    private Path home;

    private static String address(Route route) {
        return route.path() + (route.path().endsWith("/") ? "open" : "");
    }

    @Test
    void everyRouteRefusesCallersWithAnInsufficientRole() throws Exception {
        try (LoneNode node = new LoneNode(home)) {
            Map<Role, String> secrets = new EnumMap<>(Map.of(Role.ANYBODY, "unknown"));
            for (Role role : List.of(Role.READ, Role.WRITE)) {
                String added = node.post("/v1/access/add", "{\"name\":\"%s\",\"role\":\"%1$s\"}".formatted(role))
                        .body();
                secrets.put(
                        role,
                        JsonMapper.shared().readTree(added).path("command").asString());
            }
            for (Route route : node.routes()) {
                assertThat(route.method().equals("GET") || route.role().includes(Role.WRITE))
                        .as("%s", route)
                        .isTrue();
                for (Role weaker : secrets.keySet().stream()
                        .filter(role -> !role.includes(route.role()))
                        .toList()) {
                    HttpRequest request = HttpRequest.newBuilder(
                                    node.request(address(route)).uri())
                            .header("Authorization", "Bearer " + secrets.get(weaker))
                            .method(route.method(), HttpRequest.BodyPublishers.noBody())
                            .build();
                    assertThat(node.client()
                                    .send(request, HttpResponse.BodyHandlers.discarding())
                                    .statusCode())
                            .as("%s: %s", weaker, route)
                            .isEqualTo(weaker == Role.ANYBODY ? 401 : 403);
                }
            }
        }
    }

    @Test
    void unprivilegedUserSeesOwnFilesButCannotUseRestrictedApiRoutes() throws Exception {
        assumeTrue(System.getProperty("user.name").equals("root"), "only root can act as another user");
        try (LoneNode node = new LoneNode(home);
                Guest guest = new Guest("nobody", node.request("/").uri().getPort())) {
            node.write("open/file", "open/deleted");
            Shell.in(home, "cd node1; ln -s file open/link; chown -hR nobody open; chmod 755 .. . open");
            node.sync();
            node.delete("open/deleted");

            for (Route route : node.routes()) {
                if (route.guests() instanceof Route.GuestRule.Refused) {
                    assertThat(guest.ask(route.method(), address(route), "{}").status())
                            .as("%s", route)
                            .isEqualTo(403);
                }
            }
            for (String address : List.of(
                    "list/open?deleted=true",
                    "entries/open",
                    "history/open/file",
                    "changes",
                    "search?q=open",
                    "deleted",
                    "ignored/open/file",
                    "members",
                    "conflicts")) {
                assertThat(guest.ask("GET", "/v1/" + address, "").text().lines().map(JsonMapper.shared()::readTree))
                        .as(address)
                        .containsExactlyElementsOf(node.get("/v1/" + address)
                                .body()
                                .lines()
                                .map(JsonMapper.shared()::readTree)
                                .toList());
            }
            for (String address : List.of("status", "cluster", "events", "me", "trace/open/file")) {
                assertThat(guest.ask("GET", "/v1/" + address, "").text())
                        .doesNotContain(ClusterView.HIDDEN)
                        .contains("\"n");
            }
        }
    }
}

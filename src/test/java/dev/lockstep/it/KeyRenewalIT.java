package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.effort.BeforeRelease;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Tests `lockstep renew-key` on a growing cluster, including a kill between the steps of a renewal.
@BeforeRelease
@Timeout(value = 8, unit = TimeUnit.MINUTES)
final class KeyRenewalIT {
    private static final Duration SOON = Duration.ofMinutes(2);

    private Servers servers;

    @RegisterExtension
    private final AfterTestExecutionCallback report =
            test -> test.getExecutionException().ifPresent(_ -> System.err.println(servers.report()));

    @BeforeEach
    void connect() throws Exception {
        Assumptions.assumeTrue(Servers.arePossible(), "this user cannot make network namespaces on this system");
        servers = Servers.with(3);
    }

    @AfterEach
    void remove() {
        if (servers != null) {
            servers.close();
        }
    }

    @Test
    void renewedKeysWorkAndOldKeysAreRefused() throws Exception {
        Server one = servers.server(1);
        Server two = servers.server(2);
        Server reader = servers.server(3);
        one.start("init", "--folder", one.folder().toString());
        assertThat(one.run("renew-key").output()).contains("server1 is the only server");
        two.join(one.invite());
        reader.start(reader.joining(one.invite(), "--reader", "--writes"));
        Path file = Files.writeString(one.folder().resolve("file"), "first");
        Path doomed = Files.writeString(two.folder().resolve("doomed"), "deleted between the keys");
        one.done("sync", "--all");
        Files.writeString(file, "second");
        Servers.awaitSame(SOON, one, two, reader);

        renew(one, two, "votes");
        reader.shell("cp .lockstep/shared/keys/node.p12 .lockstep/shared/identity .lockstep/shared/marker .");
        renew(reader, two, "reads");
        assertThat(one.done("log", file.toString()).lines()).hasSizeGreaterThan(1);

        // server2 is killed after the cluster has admitted its new key, and its folder changes while it is down.
        String before = store(two, one);
        assertThat(two.run("renew-key", "--timeout", "0").output()).contains("continues the renewal in the background");
        two.kill();
        Files.delete(doomed);
        Files.writeString(two.folder().resolve("meanwhile"), "saved between the keys");
        two.begin("node");
        Await.byCommand(
                "server2 votes with a new key",
                SOON,
                () -> line(two, one).contains(" votes ") && !line(two, one).endsWith(before));
        Files.writeString(reader.folder().resolve("later"), "the reader still writes");
        Servers.awaitSame(SOON, two, one, reader);
        assertThat(one.folder().toFile().list()).containsExactlyInAnyOrder("file", "meanwhile", "later");
        one.done("verify");

        reader.stop();
        reader.shell("mv node.p12 .lockstep/shared/keys && mv identity .lockstep/shared && mv marker shared/.lockstep");
        reader.begin("node");
        reader.awaitLine("may not join with this state directory");
        assertThat(reader.log()).contains("may not join with this state directory");
    }

    /// Ansible runs a command on all servers in parallel, as this test does.
    @Test
    void simultaneousKeyRenewalsRunOneAtATime() throws Exception {
        servers.startAll();
        List<Server> all = List.of(servers.server(1), servers.server(2), servers.server(3));
        List<Callable<Shell.Ended>> renewals = all.stream()
                .<Callable<Shell.Ended>>map(server -> () -> server.run("renew-key"))
                .toList();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Shell.Ended> ended =
                    threads.invokeAll(renewals).stream().map(Future::resultNow).toList();
            assertThat(ended)
                    .anyMatch(one -> one.code() == 0)
                    .allMatch(one -> one.code() == 0 || one.output().contains("one at a time"));
        }
        for (Server server : all) {
            Await.byCommand(server + " votes", SOON, () -> line(server, server).contains(" votes "));
            Files.writeString(server.folder().resolve("of " + server), "with the new key");
            server.done("sync");
        }
        Servers.awaitSame(SOON, all.toArray(Server[]::new));
        for (int i = 0; i < all.size(); i++) {
            Server next = all.get((i + 1) % all.size());
            servers.connect(all.get(i), false);
            Files.writeString(next.folder().resolve("without " + all.get(i)), "any two are a majority");
            next.done("sync");
            servers.connect(all.get(i), true);
        }
    }

    /// The leader then removes itself. Followers with slow disks refuse its key before they acknowledge that.
    @Test
    void leaderRenewsItsKeyAlthoughItCannotTransferTheLeadership() throws Exception {
        Server leader = servers.server(1);
        leader.inject(FailPoint.MEMBERS_TRANSFERRING, "error");
        servers.server(2).inject(FailPoint.MEMBERS_ACKNOWLEDGING, "sleep:300");
        servers.server(3).inject(FailPoint.MEMBERS_ACKNOWLEDGING, "sleep:300");
        servers.startAll();

        assertThat(leader.done("renew-key", "--timeout", "90")).contains("the new key is");

        Files.writeString(leader.folder().resolve("file"), "with the new key");
        leader.done("sync", "--all");
        assertThat(servers.server(2).folder().resolve("file")).hasContent("with the new key");
    }

    private static void renew(Server renewed, Server other, String role) throws Exception {
        String before = store(renewed, other);
        String told = renewed.done("renew-key");
        Await.byCommand("the other lists it", SOON, () -> line(renewed, other).contains(" " + role + " "));
        assertThat(told).endsWith(store(renewed, other)).doesNotContain(before);
    }

    private static String line(Server member, Server asked) throws Exception {
        return asked.done("members")
                .lines()
                .filter(line -> line.startsWith(member + " "))
                .findFirst()
                .orElse("");
    }

    private static String store(Server member, Server asked) throws Exception {
        String line = line(member, asked);
        return line.substring(line.lastIndexOf(' ') + 1);
    }
}

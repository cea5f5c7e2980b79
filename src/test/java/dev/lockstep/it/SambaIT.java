package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Shares the folders of two nodes through Samba, with the configuration from docs/samba.md.
@Timeout(value = 5, unit = TimeUnit.MINUTES)
final class SambaIT {
    private static final Duration SOON = Duration.ofMinutes(1);

    /// Runs client commands against a Samba server on a private network. Both offices use one user database, as
    /// the members of a domain do. The clients are system accounts that every Debian has.
    private static final String SESSION = """
            ip link set lo up
            smbd --foreground --no-process-group --configfile smb.conf --log-basename . </dev/zero &
            as() { user=$1 program=$2; shift 2; $program //127.0.0.1/office "$@" --configfile smb.conf --user "$user%test" 2>&1; }
            until as games smbclient --command ls >/dev/null; do kill -0 $! || exit 1; done
            """;

    @TempDir
    private Path samba;

    @Test
    void streamsFlagsAndWindowsPermissionsAreTheSameInBothOffices() throws Exception {
        assumeTrue(Servers.arePossible() && Files.exists(Path.of("/usr/sbin/smbd")), "requires root and Samba");
        try (LocalCluster cluster = LocalCluster.planned(2)) {
            cluster.node(1).startUnder(List.of("env", "LOCKSTEP_EXTENDED_ATTRIBUTES=user,security.NTACL"));
            cluster.node(2).start();
            cluster.awaitReady();
            Shell.in(cluster.node(1).folder(), "install -d -m 777 office");
            configure(cluster.node(1));
            Shell.in(
                    samba,
                    "echo first >up; for user in games news; do printf 'test\\ntest\\n' | smbpasswd -c smb.conf -s -a $user; done");

            through(cluster.node(1), """
                    as games smbclient --command 'put up payroll; put up payroll:tags; setmode payroll +h'
                    sid=$(pdbedit --configfile smb.conf --verbose --user games | sed -n 's/^User SID: *//p')
                    as games smbcacls payroll --numeric --set "ACL:$sid:0/0x0/0x001f01ff"
                    """);
            assertPrivateWithStream(cluster.node(2), "first");

            through(cluster.node(2), "as games smbclient --command 'setmode payroll +r'");
            assertThat(through(cluster.node(1), "as games smbclient --command 'allinfo payroll'"))
                    .containsPattern("attributes: RH");

            String first = cluster.node(1)
                    .httpApi()
                    .history("office/payroll")
                    .path("current")
                    .asString();
            Shell.in(cluster.node(2).folder(), "echo second >office/new && mv office/new office/payroll");
            sync(cluster.node(2));
            assertThat(Shell.in(cluster.node(1).folder(), "getfattr -m - office/payroll"))
                    .isEmpty();
            assertThat(Launch.command(samba, "restore", "--api", cluster.node(2).http(), "office/payroll@" + first)
                            .code())
                    .isZero();
            sync(cluster.node(2));
            assertPrivateWithStream(cluster.node(1), "first");

            // The second version has no Windows permissions, so restoring it keeps the current ones.
            assertThat(Launch.command(samba, "restore", "--api", cluster.node(2).http(), "office/payroll")
                            .code())
                    .isZero();
            sync(cluster.node(2));
            assertThat(Shell.in(cluster.node(1).folder(), "cat office/payroll; getfattr -m - office/payroll"))
                    .contains("second", "security.NTACL");
        }
    }

    private void assertPrivateWithStream(Node office, String text) throws Exception {
        assertThat(through(office, "as news smbclient --command 'get payroll -' || true"))
                .contains("NT_STATUS_ACCESS_DENIED");
        assertThat(through(office, "as games smbclient --command 'get payroll:tags -; allinfo payroll'"))
                .contains(text)
                .containsPattern("attributes: R?H");
    }

    /// Runs the commands against the Samba server of one office, and waits until their changes are in all
    /// offices.
    private String through(Node office, String commands) throws Exception {
        configure(office);
        Files.writeString(samba.resolve("session"), SESSION + commands);
        String output = Shell.in(samba, "unshare --net --pid --fork --mount-proc bash -e session");
        sync(office);
        return output;
    }

    private static void sync(Node node) throws Exception {
        assertThat(node.httpApi().sync(true, SOON).statusCode()).isEqualTo(200);
    }

    private void configure(Node office) throws IOException, InterruptedException {
        Matcher documented = Pattern.compile("```ini\n(\\[office].*?)```", Pattern.DOTALL)
                .matcher(Files.readString(Path.of("docs/samba.md")));
        assertThat(documented.find()).isTrue();
        String directories = Stream.of(
                        "private dir",
                        "lock directory",
                        "state directory",
                        "cache directory",
                        "pid directory",
                        "ncalrpc dir")
                .map(name -> name + " = " + samba.resolve("state") + "\n")
                .collect(Collectors.joining());
        Files.writeString(
                samba.resolve("smb.conf"),
                "[global]\nnetbios name = FILES\nload printers = no\ndisable netbios = yes\n" + directories
                        + documented
                                .group(1)
                                .replace("/srv/shared", office.folder().toString()));
        Shell.in(samba, "mkdir -p state; chmod 755 . state");
        Shell.in(office.folder(), "for _ in 1 2 3; do chmod o+x .; cd ..; done");
    }
}

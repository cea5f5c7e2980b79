package dev.lockstep.interfaces.cli.health;

import dev.lockstep.base.model.Build;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.cli.config.NodeOptions;
import dev.lockstep.interfaces.cli.text.LogFormat;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/// Collects the file of `lockstep doctor --report`. It has only listed sources, none of which has secrets or contents.
final class BugReport {
    private static final List<String> ROUTES =
            List.of("/v1/status", "/v1/cluster", "/v1/members", "/v1/room", "/metrics");
    private static final List<String> COMMANDS = List.of(
            "uname -srm", "cat /etc/os-release /proc/loadavg", "free -m", "df -lT", "journalctl -u lockstep -n 1000");

    private final StringBuilder text = new StringBuilder();

    private interface Source {
        String read() throws IOException, InvalidConfiguration, InterruptedException;
    }

    /// @return whether the file was written; the user is told in either case
    static boolean write(Path file, Findings findings, List<ApiOptions> nodes) throws InterruptedException {
        BugReport report = new BugReport();
        report.add("version", () -> Build.text(Build.VERSION, Build.COMMIT) + " on Java " + Runtime.version());
        report.add("doctor", findings::json);
        for (ApiOptions node : nodes) {
            NodeOptions options = DoctorCommand.options(node.configuration(), node);
            report.add(
                    "settings",
                    () -> options.toKeep(options.configured(null)).values().toString());
            for (String route : ROUTES) {
                report.add(route, () -> node.connect().get(route).text());
            }
        }
        for (String command : COMMANDS) {
            ProcessBuilder program = new ProcessBuilder(("timeout 20 " + command).split(" ")).redirectErrorStream(true);
            report.add(
                    command, () -> new String(program.start().getInputStream().readAllBytes(), StandardCharsets.UTF_8));
        }
        try {
            Files.createFile(file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
            Files.writeString(file, report.text);
            LogFormat.tell("wrote " + file + "; it has names of files and servers, so read it before you share it");
            return true;
        } catch (IOException failed) {
            LogFormat.tell("cannot create " + file + "; name a new file in a writable directory with free space");
            return false;
        }
    }

    private void add(String heading, Source source) throws InterruptedException {
        text.append("\n== ").append(heading).append('\n');
        try {
            text.append(source.read());
        } catch (IOException | InvalidConfiguration | IllegalArgumentException failed) {
            text.append("not available: ").append(failed.getMessage());
        }
    }
}

package dev.lockstep.interfaces.cli.health;

import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.config.FolderSwitch;
import dev.lockstep.interfaces.cli.config.Folders;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.node.status.Finding;
import dev.lockstep.interfaces.overview.ClusterView;
import java.io.IOException;
import java.nio.file.Path;
import java.util.stream.Collectors;

/// A one-line summary of the state of one folder on this server.
///
/// @param state `running`, `stopped` or `down`. `down` means that the node should be running but does not report
///     its status.
/// @param code  the exit status of `status --check` for this folder alone
public record FolderSummary(Path folder, String state, int code, String text) {
    public static FolderSummary of(Path config) {
        Path folder = Folders.name(config);
        try {
            ClusterView cluster = ApiClient.connect(null, null, config).cluster();
            return new FolderSummary(folder, "running", ExitCode.of(cluster), text(cluster));
        } catch (ApiClient.Unreachable silent) {
            String state = new FolderSwitch(config).isOff() ? "stopped" : "down";
            return new FolderSummary(folder, state, ExitCode.UNREACHABLE, "Not replicated: " + silent.getMessage());
        } catch (IOException | IllegalArgumentException unknown) {
            return new FolderSummary(folder, "down", ExitCode.FAILED, "No status: " + unknown.getMessage());
        }
    }

    /// Returns the headline of `lockstep status`, followed by the other findings that need action.
    private static String text(ClusterView cluster) {
        return cluster.verdict().title()
                + cluster.findings().stream()
                        .skip(1)
                        .filter(Finding::needsAction)
                        .map(one -> " " + one.title())
                        .collect(Collectors.joining());
    }
}

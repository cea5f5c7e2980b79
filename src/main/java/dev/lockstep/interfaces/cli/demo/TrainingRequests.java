package dev.lockstep.interfaces.cli.demo;

import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.RewindRequest;
import dev.lockstep.interfaces.cli.mirror.MirrorCommand;
import dev.lockstep.interfaces.cli.text.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import picocli.CommandLine;

/// The work that the training run requests through the API of one node.
final class TrainingRequests {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final ApiClient client;

    TrainingRequests(ApiClient client) {
        this.client = client;
    }

    void askForStatus() throws IOException {
        client.get("/v1/status");
        client.get("/readyz");
    }

    /// Runs `lockstep mirror --once` in this process, because a mirror uses the cache of a node.
    ///
    /// @param home an existing directory for the copy and the secret
    void mirror(String directory, Path home) throws IOException {
        RequestBodies.ClusterGrant grant = new RequestBodies.ClusterGrant("mirror", "read", "", directory);
        String secret = client.post("/v1/access/add-everywhere", grant, TIMEOUT)
                .as(Responses.SharedSecret.class)
                .secret();
        int status = new CommandLine(new MirrorCommand())
                .execute(
                        "http://" + client.address() + "/" + directory,
                        home.resolve("copy").toString(),
                        "--once",
                        "--secret-file",
                        Files.writeString(home.resolve("secret"), secret).toString());
        requireSuccess("mirror", status);
    }

    void sync() throws IOException {
        client.sync(TIMEOUT).requireSuccess();
    }

    void restoreDeleted(String directory) throws IOException {
        sync();
        RewindRequest rewind = new RewindRequest(client, directory, "deletion", "", false);
        requireSuccess("restore", rewind.make(rewind.plan().as(Responses.Preview.class), directory, false));
    }

    private static void requireSuccess(String command, int status) throws IOException {
        if (status != ExitCode.OK) {
            throw new IOException("`lockstep " + command + "` exited with status " + status);
        }
    }
}

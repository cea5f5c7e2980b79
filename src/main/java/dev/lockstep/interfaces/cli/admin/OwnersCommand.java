package dev.lockstep.interfaces.cli.admin;

import dev.lockstep.base.text.Words;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiCommand;
import dev.lockstep.interfaces.cli.config.OwnerKinds;
import dev.lockstep.interfaces.cli.text.ExitCode;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "owners",
        description =
                "Show whether the cluster replicates file owners by name or by numeric id, or switch permanently to numeric ids.")
public final class OwnersCommand extends ApiCommand {
    private static final Duration AGREE_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration CONVERT_TIMEOUT = Duration.ofHours(12);

    @Parameters(
            arity = "0..1",
            paramLabel = "KIND",
            description = "Specify `numbers` to switch to numeric user and group ids.")
    private String kind = "";

    @Option(
            names = "--convert",
            description = "With `numbers`: also convert the existing files. Their owners and mode bits are copied from"
                    + " this server to all other servers.")
    private boolean isConverting;

    @Override
    protected int execute() throws IOException, InterruptedException {
        boolean isNumbers = !kind.isEmpty() && OwnerKinds.isNumbers(kind);
        if (isConverting && !isNumbers) {
            throw new IllegalArgumentException(
                    "--convert can be used only with `numbers`; run: lockstep owners numbers --convert");
        }
        return isNumbers ? agree(api.connect()) : show(api.connect());
    }

    private int show(ApiClient client) throws IOException {
        String now = client.get("/v1/owners").as(Responses.OwnerKind.class).owners();
        if (!kind.isEmpty() && !kind.equals(now)) {
            throw new IOException("this cluster replicates owners by number, and cannot return to names");
        }
        System.out.println(kind.isEmpty() ? now : "unchanged: owners are replicated by name");
        return ExitCode.OK;
    }

    private int agree(ApiClient client) throws IOException {
        ApiClient.Answer response = client.post(
                "/v1/owners/numbers",
                new RequestBodies.UseNumbers(isConverting),
                isConverting ? CONVERT_TIMEOUT : AGREE_TIMEOUT);
        Responses.NumbersUsed answer = response.orFail().as(Responses.NumbersUsed.class);
        System.out.println((answer.changed() ? "changed" : "unchanged")
                + ": owners are replicated by number"
                + (isConverting ? "; entries converted: " + answer.converted() : ""));
        long left = Objects.requireNonNullElse(answer.left(), 0L);
        if (left > 0) {
            System.err.println("lockstep: warning: " + Words.count(left, "entry was", "entries were")
                    + " not converted. Either they"
                    + " are being modified, or this server could not set their owner. Check `lockstep status`, then"
                    + " repeat the command here or on another server");
        }
        return ExitCode.OK;
    }
}

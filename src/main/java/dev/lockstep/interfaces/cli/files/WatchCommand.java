package dev.lockstep.interfaces.cli.files;

import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiCommand;
import dev.lockstep.interfaces.cli.client.ChangeStream;
import dev.lockstep.interfaces.cli.client.Moment;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.hooks.Hook;
import dev.lockstep.interfaces.cli.hooks.HookRunner;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.Screen;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "watch",
        description = "Print each change as soon as it has been written to this server's folder. Each change is"
                + " printed once. The command runs until you stop it.")
public final class WatchCommand extends ApiCommand {
    @Parameters(paramLabel = "PATH", arity = "0..1", description = "Path in the folder (default: its root).")
    private String path = "";

    @Option(
            names = "--since",
            paramLabel = "MOMENT",
            description = "Start after a log index, or at a time such as 13:00, 2h or yesterday (default: now).")
    private @Nullable String since;

    @Option(
            names = "--agreed",
            description = "Print changes as soon as they are committed, even if they are not yet in this server's"
                    + " folder.")
    private boolean isAgreed;

    @Option(names = "--json", description = "Print one JSON object for each change.")
    private boolean isJson;

    @Option(
            names = "--run",
            paramLabel = "COMMAND",
            description =
                    "Run COMMAND after each batch of changes instead of printing the changes. COMMAND runs in the same"
                            + " way as a hook" + " (see `lockstep hooks`).")
    private @Nullable String command;

    @Override
    protected int execute() throws IOException, InterruptedException {
        ApiClient client = api.connect();
        String uri = path.isEmpty() ? "" : PathArgument.uri(path, client);
        String begin = since == null ? ChangeStream.now(client) : Moment.of(since, client);
        if (command != null) {
            Hook hook = new Hook("watch", List.of(), command, false, Hook.USUAL_TIMEOUT);
            new HookRunner(hook, uri, null, api.connection()).run(begin, () -> {});
        }
        follow(new ChangeStream(api.connection(), uri, List.of(), isAgreed, begin));
        return ExitCode.OK;
    }

    /// Prints changes until standard output is closed, for example because the reader of a pipe has exited.
    private void follow(ChangeStream stream) throws IOException, InterruptedException {
        while (!System.out.checkError()) {
            for (ChangeStream.Received change : stream.next(Integer.MAX_VALUE).changes()) {
                System.out.println(isJson ? change.json().toString() : text(change.line()));
            }
            System.out.flush();
        }
    }

    static String text(Responses.ChangeLine change) {
        String kind = change.what();
        return String.format(
                "%s  %-8s  %s  %s  %s%s",
                change.index(),
                Moment.shown(change.time()),
                change.node(),
                Screen.OUT.paint(Screen.Colour.ofChange(kind), String.format("%-10s", kind)),
                paths(change),
                change.placed() == null || change.placed() ? "" : "  (not yet in this folder)");
    }

    static String paths(Responses.ChangeLine change) {
        if (change.what().equals("erased")) {
            return "old versions" + (change.who() == null ? "" : ", ordered by " + change.who());
        }
        String slash = change.type().equals("directory") ? "/" : "";
        String from = change.from() == null ? "" : change.from() + slash + " -> ";
        return from + change.path() + slash;
    }
}

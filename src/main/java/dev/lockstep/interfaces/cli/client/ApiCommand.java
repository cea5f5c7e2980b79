package dev.lockstep.interfaces.cli.client;

import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/// The base class of a command that sends requests to a node.
public abstract class ApiCommand implements Callable<Integer> {
    protected static final String TIMEOUT_HELP =
            "Timeout in seconds, or with a unit such as 5m (default: ${DEFAULT-VALUE}).";

    @Mixin
    protected ApiOptions api = new ApiOptions();

    @Override
    public final Integer call() throws InterruptedException {
        return ApiOptions.guarded(this::execute);
    }

    /// Returns the exit status. [ApiOptions#guarded] turns an exception into a message and an exit status.
    ///
    /// @throws IllegalArgumentException if the command line is invalid
    protected abstract int execute() throws IOException, InterruptedException;
}

package dev.lockstep.interfaces.node;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/// Collects the fatal errors of a node that runs inside the test's own process, instead of exiting the process.
/// Closing this object fails the test if an error occurred.
public final class FatalErrors implements Consumer<Throwable>, AutoCloseable {
    private final List<Throwable> causes = new CopyOnWriteArrayList<>();

    @Override
    public void accept(Throwable cause) {
        // Print the error immediately. The test may time out before `close` is called, and the timeout message
        // would not show the error.
        cause.printStackTrace();
        causes.add(cause);
    }

    @Override
    public void close() {
        if (!causes.isEmpty()) {
            throw new AssertionError("the node would have exited with a fatal error", causes.getFirst());
        }
    }
}

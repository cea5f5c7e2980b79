package dev.lockstep.interfaces.node;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/// Collects the fatal errors of a node that runs inside a test's process, where they must not make the process
/// exit. Closing this object fails the test if an error occurred.
public final class FatalErrors implements Consumer<Throwable>, AutoCloseable {
    private final List<Throwable> causes = new CopyOnWriteArrayList<>();

    @Override
    public void accept(Throwable cause) {
        // The cause is printed immediately, because the test may time out first with a message that does not name
        // it.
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

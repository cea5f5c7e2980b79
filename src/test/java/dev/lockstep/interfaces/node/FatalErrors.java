package dev.lockstep.interfaces.node;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/// Collects the errors that would end the process of a node which runs in a test's process. Closing fails the test
/// if there was one.
public final class FatalErrors implements Consumer<Throwable>, AutoCloseable {
    private final List<Throwable> causes = new CopyOnWriteArrayList<>();

    @Override
    public void accept(Throwable cause) {
        // The test may run into a time limit first, whose message does not name the cause.
        cause.printStackTrace();
        causes.add(cause);
    }

    @Override
    public void close() {
        if (!causes.isEmpty()) {
            throw new AssertionError("the node would have ended", causes.getFirst());
        }
    }
}

package dev.lockstep.replication.scan.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/// Tests that the result of background work always reaches the control loop. The workers and the loop are plain
/// queues, whose tasks the tests run explicitly.
final class BackgroundTest {
    private final Queue<Runnable> workers = new ArrayDeque<>();
    private final Queue<Runnable> loop = new ArrayDeque<>();
    private final Background background = new Background(workers::add, loop::add);
    private final List<String> taken = new ArrayList<>();

    @Test
    void resultOfABackgroundTaskIsDeliveredInTheControlLoop() {
        background.run(() -> "read", taken::add);
        workers.remove().run();
        assertThat(taken).as("results delivered in the worker thread").isEmpty();
        loop.remove().run();
        assertThat(taken).containsExactly("read");
    }

    /// If the control loop did not receive the exception, the path would stay pending until the node is
    /// restarted.
    @Test
    void exceptionInAWorkerIsRethrownInTheControlLoop() {
        background.<String>run(
                () -> {
                    throw new OutOfMemoryError("no buffer");
                },
                taken::add);
        workers.remove().run();
        assertThatThrownBy(loop.remove()::run)
                .isInstanceOf(OutOfMemoryError.class)
                .hasMessage("no buffer");
        assertThat(taken).isEmpty();
    }
}

package dev.lockstep.replication.replica.core;

import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The thread of a folder's control loop. It runs the queued tasks, and calls `work` between batches of tasks.
/// The queue is unbounded, so callers that submit many tasks (commits, inotify events) have to apply their own
/// limit.
public final class LoopThread implements ControlLoop {
    private static final int TASKS_AT_ONCE = 256;
    /// The time limit for one batch of tasks. Without a limit, a long job that keeps queuing follow-up tasks
    /// would starve `work`.
    private static final long TASKS_NANOS_MAX = 200_000_000;
    private static final long REST_NANOS_MAX = 1_000_000_000;

    private final LinkedBlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
    private final LongSupplier work;
    private final Consumer<Throwable> failed;
    private final Thread thread;
    private volatile boolean isClosed;

    public LoopThread(String name, LongSupplier work, Consumer<Throwable> failed) {
        this.work = work;
        this.failed = failed;
        this.thread = Thread.ofPlatform().name(name).daemon(true).unstarted(this::run);
    }

    @Override
    public void start() {
        thread.start();
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
    }

    private void run() {
        try {
            while (!isClosed) {
                long restNanos = Math.min(REST_NANOS_MAX, work.getAsLong());
                runTasks(tasks.poll(Math.max(0, restNanos), TimeUnit.NANOSECONDS));
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } catch (RuntimeException | Error defect) {
            failed.accept(defect);
        }
    }

    private void runTasks(@Nullable Runnable first) {
        long untilNanos = System.nanoTime() + TASKS_NANOS_MAX;
        Runnable task = first;
        for (int i = 0; task != null; i++) {
            task.run();
            task = i < TASKS_AT_ONCE && System.nanoTime() - untilNanos < 0 ? tasks.poll() : null;
        }
    }

    @Override
    public void close() {
        isClosed = true;
        tasks.add(() -> {});
        if (Thread.currentThread() == thread) {
            return;
        }
        try {
            thread.join(5_000);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}

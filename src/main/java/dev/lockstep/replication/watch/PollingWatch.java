package dev.lockstep.replication.watch;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.periodic.Periodic;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// The fallback if inotify is not available. It receives no events, and requests a scan of the whole folder every
/// 10 s.
final class PollingWatch implements FolderWatch {
    static final Duration EVERY = Duration.ofSeconds(10);

    private final WatchState state;
    private final Periodic polling;

    PollingWatch(ErrorCode code, String reason, Consumer<Hint> sink, Consumer<Throwable> failed) {
        String what =
                reason + " and restart the node; until then the folder is scanned every " + EVERY.toSeconds() + " s";
        this.state = new WatchState(0, what, code);
        this.polling = Periodic.every("polling", EVERY, () -> sink.accept(new Hint.Unwatched()), failed);
    }

    @Override
    public void refresh(RelativePath directory) {}

    @Override
    public void start(WatchScope scope) {
        polling.start();
    }

    @Override
    public WatchState state() {
        return state;
    }

    @Override
    public CompletableFuture<Void> drain() {
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public void listed(RelativePath directory) {}

    @Override
    public boolean watchEmpty(RelativePath directory) {
        return false;
    }

    @Override
    public void close() {
        polling.close();
    }
}

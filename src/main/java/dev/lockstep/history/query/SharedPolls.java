package dev.lockstep.history.query;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.periodic.Futures;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/// Lets all clients that wait for changes in the same directory share one long poll (request coalescing). The
/// journal records of a bulk copy in another directory are then read once, and not once per client. Thread-safe.
public final class SharedPolls {
    private final Changes changes;
    private final Map<RelativePath, Poll> running = new ConcurrentHashMap<>();

    private record Poll(long since, CompletableFuture<Changes.Answer> answer) {}

    public SharedPolls(Changes changes) {
        this.changes = changes;
    }

    /// Like [Changes#after], but may return without changes before the question's time is over.
    ///
    /// @param question a question for all committed changes in the directory
    public Changes.Answer after(RelativePath directory, Changes.Question question) throws InterruptedException {
        long since = question.since();
        Poll own = new Poll(since, new CompletableFuture<>());
        Poll shared = running.putIfAbsent(directory, own);
        if (shared == null) {
            try {
                own.answer().complete(changes.after(question));
                return own.answer().join();
            } finally {
                running.remove(directory, own);
                own.answer().completeExceptionally(new IOException("the poll has ended"));
            }
        }
        if (shared.since() <= since
                && Futures.tryAwait(shared.answer(), question.patience()).orElse(null)
                        instanceof Changes.Answer.ChangeBatch(long index, List<Changes.AgreedChange> found)
                && index >= since) {
            return new Changes.Answer.ChangeBatch(
                    index,
                    found.stream()
                            .filter(change -> change.line().logIndex() > since)
                            .toList());
        }
        return new Changes.Answer.ChangeBatch(since, List.of());
    }
}

package dev.lockstep.history.lock;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.naming.LinkTargets;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.cluster.catalog.records.LockRun;
import dev.lockstep.history.verify.Barrier;
import dev.lockstep.history.verify.GatherReport;
import dev.lockstep.history.verify.PlacedResult;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Hands over the files of a lock from one holder to the next. Thread-safe; the methods block.
///
/// The files of an ordinary lock are those at and below its path, which may lead through a symlink. The files of a
/// hook's lock are those that changed during the hook's last run, anywhere in the folder.
public final class LockHandover {
    private static final int SYMLINKS_MAX = 40;

    private final Catalog catalog;
    private final Barrier barrier;
    private final LinkTargets targets;

    public LockHandover(Catalog catalog, Barrier barrier, LinkTargets targets) {
        this.catalog = catalog;
        this.barrier = barrier;
        this.targets = targets;
    }

    Barrier barrier() {
        return barrier;
    }

    /// Waits until this node has committed the files of a lock.
    ///
    /// @return an empty list on success, and otherwise one message for each cause
    List<String> commit(RelativePath lock, Duration timeout) throws InterruptedException {
        List<String> unsettled = barrier.gathering().commitHere(lock, timeout);
        RelativePath target = follow(lock);
        return unsettled.isEmpty() && !target.equals(lock)
                ? barrier.gathering().commitHere(target, timeout)
                : unsettled;
    }

    /// Waits until this node's folder has the files of a lock.
    ///
    /// @param silent the members that are known not to answer
    public GatherReport gather(RelativePath lock, Set<NodeId> silent, Duration timeout) throws InterruptedException {
        if (LockState.isOfHook(lock)) {
            Optional<LockRun> last = catalog.read(view -> view.locks().lastRun(lock));
            List<String> missing = last.isEmpty()
                    ? List.of()
                    : awaitOutput(last.get(), timeout).stream().toList();
            return new GatherReport(missing.isEmpty(), catalog.appliedIndex(), missing, List.of(), List.of());
        }
        GatherReport report = barrier.gathering().gather(lock, silent, timeout);
        RelativePath target = follow(lock);
        return report.done() && !target.equals(lock) ? barrier.gathering().gather(target, silent, timeout) : report;
    }

    /// Returns the reason why the output of a run is not in the folder yet. Other files that this node cannot write
    /// do not hold the hook up.
    private Optional<String> awaitOutput(LockRun run, Duration timeout) throws InterruptedException {
        PlacedResult placed = barrier.awaitPlaceable(
                lastChange(run, _ -> true).map(JournalLine::logIndex).orElse(run.token()), Set.of(), timeout);
        if (placed.unplaced().isEmpty()) {
            return placed.late();
        }
        return lastChange(
                        run,
                        path -> placed.isCut()
                                || placed.unplaced().stream().anyMatch(problem -> path.startsWith(problem.path())))
                .map(line -> line.path() + " is not in this folder yet; see `lockstep status`");
    }

    /// A run is recorded after its files are committed, and the same clock gives both times.
    private Optional<JournalLine> lastChange(LockRun run, Predicate<RelativePath> filter) {
        return catalog.walk(view -> {
            AtomicReference<@Nullable JournalLine> last = new AtomicReference<>();
            view.scanJournal(run.token(), (_, line) -> {
                if (line.by().clockMillis() <= run.clockMillis() && filter.test(line.path())) {
                    last.set(line);
                }
                return true;
            });
            return Optional.ofNullable(last.get());
        });
    }

    /// Resolves the committed symlinks in the parents of a path, as far as they stay in the folder.
    public RelativePath follow(RelativePath lock) {
        return catalog.read(view -> {
            RelativePath path = lock;
            for (int followed = 0; followed < SYMLINKS_MAX && !path.isRoot(); followed++) {
                List<Entry> parents = view.along(path.parent());
                RelativePath link = path.ancestor(parents.size());
                Optional<RelativePath> target = parents.isEmpty()
                        ? Optional.empty()
                        : targets.of(link, parents.getLast().content());
                if (target.isEmpty()) {
                    break;
                }
                path = target.get().resolve(path.relativeTo(link));
            }
            return path;
        });
    }
}

package dev.lockstep.history.lock;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.HeldLock;
import dev.lockstep.cluster.catalog.records.LockRun;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Decides how one node answers requests for locks, and when it takes a lock away from a silent holder. This class
/// does no I/O: it receives the current record of a lock, and returns the command to propose. Thread-safe.
///
/// **Why two holders never overlap.** A node renews a [Lease] only after a linearizable read has shown the holder's
/// record without a challenge. A lock is taken away only by a compare-and-set on a challenged record, and only after
/// a node has seen that very record for [#TAKEOVER_AFTER]. The holder's last successful request was sent before the
/// challenge was committed, so its lease and its grace period have ended by then. A holder that is alive removes the
/// challenge. That changes the version of the record, so the compare-and-set fails.
///
/// The argument needs only that the clocks of the machines run at about the same speed. A renewal costs no log entry.
public final class LockLeases {
    /// This exceeds a lease and its grace period by 5 s, which allows for clock drift and for killing the
    /// command.
    static final Duration TAKEOVER_AFTER = Duration.ofSeconds(20);

    /// How long a record or a holder has to be quiet before it is challenged.
    static final Duration CHALLENGE_AFTER = Duration.ofSeconds(6);

    /// The day on which daylight saving time begins is an hour shorter, and a job may also start late.
    private static final Duration TOLERANCE_MAX = Duration.ofMinutes(90);

    private final NodeId self;
    private final LongSupplier clock;
    private final InstantSource wallClock;
    private final Map<RelativePath, Seen> seen = new HashMap<>();

    /// @param sinceNanos when this node first saw this version of the record, or last heard from its holder
    private record Seen(long version, long sinceNanos) {}

    /// A request to acquire a lock, or to renew its lease.
    public record LockClaim(RelativePath path, String id, String user, Mode mode) {
        public enum Mode {
            RENEW,
            ACQUIRE,
            /// Also challenges a holder on another node, whose last files may not be committed.
            TAKE_OVER
        }
    }

    /// @param clock a monotonic clock in nanoseconds
    public LockLeases(NodeId self, LongSupplier clock, InstantSource wallClock) {
        this.self = self;
        this.clock = clock;
        this.wallClock = wallClock;
    }

    /// Returns whether the sender of a request is the holder of the lock, even if it is challenged.
    public boolean isHolder(String id, HeldLock lock) {
        return lock.id().equals(id) && lock.node().equals(self);
    }

    /// Returns whether the claim is granted, which renews the holder's lease.
    ///
    /// @param lock the record from a linearizable read that began after the request arrived, or a later record
    public synchronized boolean grants(LockClaim claim, Optional<HeldLock> lock) {
        Optional<HeldLock> own = lock.filter(held -> isHolder(claim.id(), held) && !held.isChallenged());
        own.ifPresent(held -> seen.put(claim.path(), new Seen(held.version(), clock.getAsLong())));
        return own.isPresent();
    }

    /// Returns the command that brings a claim closer to being granted, or empty if there is none for now.
    public synchronized Optional<Command.SwapLock> pursue(LockClaim claim, Optional<HeldLock> lock) {
        if (lock.isPresent() && isHolder(claim.id(), lock.get())) {
            return lock.filter(HeldLock::isChallenged)
                    .map(held -> swap(claim.path(), held.version(), held.challenged(false)));
        }
        HeldLock own = new HeldLock(0, 0, claim.id(), self, claim.user(), wallClock.millis(), false);
        if (lock.isEmpty()) {
            return claim.mode() == LockClaim.Mode.RENEW ? Optional.empty() : Optional.of(swap(claim.path(), 0, own));
        }
        // This node releases the locks of its own holders itself, after it has committed their files.
        boolean mayTake =
                claim.mode() == LockClaim.Mode.TAKE_OVER && !lock.get().node().equals(self);
        return mayTake ? replace(claim.path(), lock.get(), own) : Optional.empty();
    }

    /// Returns the commands that challenge or release the locks of silent holders. Call this every few seconds,
    /// and commit the files of a lock before proposing its release.
    ///
    /// @param all the locks that are held
    /// @param isGone tells whether this node has to clean up after a node that has left the cluster
    public synchronized List<Command.SwapLock> expire(Map<RelativePath, HeldLock> all, Predicate<NodeId> isGone) {
        seen.keySet().retainAll(all.keySet());
        return all.entrySet().stream()
                .filter(one -> one.getValue().node().equals(self)
                        || isGone.test(one.getValue().node()))
                .flatMap(one -> replace(one.getKey(), one.getValue(), null).stream())
                .toList();
    }

    /// Returns the next step of taking a lock away, if it is due: first the challenge, and then the replacement.
    private Optional<Command.SwapLock> replace(RelativePath path, HeldLock lock, @Nullable HeldLock next) {
        long nowNanos = clock.getAsLong();
        Seen first = seen.merge(
                path, new Seen(lock.version(), nowNanos), (old, now) -> old.version() == now.version() ? old : now);
        Duration due = lock.isChallenged() ? TAKEOVER_AFTER : CHALLENGE_AFTER;
        return nowNanos - first.sinceNanos() < due.toNanos()
                ? Optional.empty()
                : Optional.of(swap(path, lock.version(), lock.isChallenged() ? next : lock.challenged(true)));
    }

    public static Command.SwapLock swap(RelativePath path, long version, @Nullable HeldLock next) {
        return new Command.SwapLock(path, version, Optional.ofNullable(next), Optional.empty());
    }

    /// Returns the command with which a holder records a run of its job.
    Command.SwapLock record(RelativePath path, HeldLock lock, long coveredIndex) {
        LockRun run = new LockRun(lock.token(), wallClock.millis(), coveredIndex);
        return new Command.SwapLock(path, lock.version(), Optional.of(lock), Optional.of(run));
    }

    /// Returns whether a run still counts for a job that should run once per period.
    ///
    /// A run counts for the period minus a tolerance, so that a job which cron starts exactly once per period is
    /// never skipped. A run whose time is further in the future than the tolerance does not count. A server with
    /// a wrong clock therefore cannot suppress the job for longer than one period.
    boolean isRecent(LockRun run, Duration period) {
        long toleranceMillis = Math.min(period.toMillis() / 10, TOLERANCE_MAX.toMillis());
        long ageMillis = wallClock.millis() - run.clockMillis();
        return ageMillis >= -toleranceMillis && ageMillis < period.toMillis() - toleranceMillis;
    }
}

package dev.lockstep.cluster.consensus.ratis.internals;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceStub;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogCache;
import org.apache.ratis.util.AwaitToRun;
import org.apache.ratis.util.DataQueue;
import org.apache.ratis.util.JvmPauseMonitor;
import org.apache.ratis.util.PeerProxyMap;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;

/// The only class that accesses Ratis by reflection, where Ratis has no public method or setting. It resolves all
/// members when it is loaded, so a node with an unsupported Ratis version does not start. It assigns no final
/// field. Every failure, including an exception from a called method, is thrown as an [IllegalStateException].
public final class RatisInternals {
    private static final Class<?> SERVER = type("server.impl.RaftServerImpl");
    private static final Class<?> ROLE = type("server.impl.RoleInfo");
    private static final Class<?> CACHE = SegmentedRaftLogCache.class;

    private static final Field PAUSE_MONITOR = field(type("server.impl.RaftServerProxy"), "pauseMonitor");
    private static final Field IS_FIRST_ELECTION = field(SERVER, "firstElectionSinceStartup");
    private static final Method GET_ROLE = method(SERVER, "getRole");
    private static final Method SET_ROLE = method(SERVER, "setRole", RaftPeerRole.class, Object.class);
    private static final Method BECOME_FOLLOWER =
            method(SERVER, "changeToFollowerAndPersistMetadata", long.class, boolean.class, Object.class);
    private static final Method GET_STATE = method(SERVER, "getState");
    private static final Method GRANT_VOTE = method(GET_STATE.getReturnType(), "grantVote", RaftPeerId.class);
    private static final Method STORE_VOTE = method(GET_STATE.getReturnType(), "persistMetadata");
    private static final Field ROLE_SINCE = field(ROLE, "transitionTime");
    private static final Method PAUSE_ELECTIONS = method(ROLE, "setLeaderElectionPause", boolean.class);
    private static final Method GET_TIMER = method(ROLE, "getFollowerState");
    private static final Method STOP_TIMER = method(ROLE, "shutdownFollowerState");
    private static final Field LEADER_HEARD = field(type("server.impl.FollowerState"), "lastRpcTime");
    private static final Method CATCH_UP = method(type("server.impl.FollowerInfoImpl"), "catchUp");
    private static final Field STREAMS = field(GrpcLogAppender.class, "appendLogRequestObserver");
    private static final Field STUB = field(type("grpc.server.GrpcServerProtocolClient"), "asyncStub");
    private static final Method GET_TRANSACTIONS = method(SERVER, "getTransactionManager");
    private static final Method DROP_TRANSACTION =
            method(type("server.impl.TransactionManager"), "remove", TermIndex.class);
    private static final Method GET_CACHE = method(SegmentedRaftLog.class, "getRaftLogCache");
    private static final Method EVICT = method(CACHE, "evictCache", long[].class, long.class, long.class);
    private static final Field EVICTION = field(SegmentedRaftLog.class, "cacheEviction");
    private static final Method GET_OPEN_SEGMENT = method(CACHE, "getOpenSegment");
    private static final Method ROLL_SEGMENT = method(CACHE, "rollOpenSegment", boolean.class);
    private static final Method GET_START_INDEX = method(LogSegment.class, "getStartIndex");
    private static final Method HAS_ENTRIES = method(LogSegment.class, "hasEntries");
    private static final Field WRITER = field(SegmentedRaftLog.class, "fileLogWorker");
    private static final Field WRITER_QUEUE = field(WRITER.getType(), "queue");
    private static final Method GET_EVICTABLE_INDEX = method(WRITER.getType(), "getSafeCacheEvictIndex");
    private static final Method CLOSE_SEGMENT = method(WRITER.getType(), "closeLogSegment", LogSegment.class);

    private RatisInternals() {}

    /// Loads this class, which resolves all members.
    public static void requireSupportedVersion() {}

    public static void stopPauseMonitor(RaftServer server) {
        ((JvmPauseMonitor) get(PAUSE_MONITOR, server)).stop();
    }

    /// Returns the flag that makes Ratis use the timeouts of the first election, which it reads from the settings
    /// each time.
    public static AtomicBoolean isFirstElection(Division division) {
        return (AtomicBoolean) get(IS_FIRST_ELECTION, division);
    }

    /// The caller must hold the lock of `division`.
    public static void setRole(Division division, RaftPeerRole role) {
        call(SET_ROLE, division, role, "the member list");
    }

    public static void becomeFollower(Division division) {
        call(BECOME_FOLLOWER, division, division.getInfo().getCurrentTerm(), false, "lost entries");
    }

    /// Enters a later term with a vote for `candidate`. The caller must hold the lock of `division`.
    public static void grantVote(Division division, RaftPeerId candidate, long term) {
        call(BECOME_FOLLOWER, division, term, false, "a vote");
        call(GRANT_VOTE, call(GET_STATE, division), candidate);
        call(STORE_VOTE, call(GET_STATE, division));
    }

    /// The public method of Ratis works only on a running server.
    public static void pauseElections(Division division, boolean isPaused) {
        call(PAUSE_ELECTIONS, call(GET_ROLE, division), isPaused);
    }

    /// @return a future that completes when the timer's thread has exited
    public static CompletableFuture<?> stopElectionTimer(Division division) {
        return (CompletableFuture<?>) call(STOP_TIMER, call(GET_ROLE, division));
    }

    /// Lets a follower's election timeout begin at `time`, until the next message from the leader arrives.
    public static void postponeElection(Division division, Timestamp time) {
        ((Optional<?>) call(GET_TIMER, call(GET_ROLE, division)))
                .ifPresent(timer -> access(() -> {
                    LEADER_HEARD.set(timer, time);
                    return time;
                }));
    }

    /// Treats a leader as newly elected at `time`. It does not step down within an election timeout after that.
    @SuppressWarnings("unchecked") // Reflection loses the type argument.
    public static void postponeStepDown(Division division, Timestamp time) {
        ((AtomicReference<Timestamp>) get(ROLE_SINCE, call(GET_ROLE, division)))
                .accumulateAndGet(time, Timestamp::latest);
    }

    public static void markCaughtUp(FollowerInfo follower) {
        call(CATCH_UP, follower);
    }

    /// Returns false before the sender's first request, and after its connection has failed.
    public static boolean isConnected(GrpcLogAppender sender) {
        return get(STREAMS, sender) != null;
    }

    /// Returns the connection that carries votes, log entries and snapshots to the peer.
    public static RaftServerProtocolServiceStub connection(RaftServer server, RaftPeerId peer) throws IOException {
        PeerProxyMap<?> connections = ((GrpcServicesImpl) server.getServerRpc()).getProxies();
        return (RaftServerProtocolServiceStub) get(STUB, connections.getProxy(peer));
    }

    /// Forgets the copy of an entry that Ratis keeps until the entry is applied.
    public static void dropTransaction(Division division, TermIndex entry) {
        call(DROP_TRANSACTION, call(GET_TRANSACTIONS, division), entry);
    }

    /// Drops the applied segments that end at or before `lastIndex` from memory.
    public static void evictSegments(RaftLog log, long lastIndex, long appliedIndex) {
        call(EVICT, call(GET_CACHE, log), null, lastIndex, appliedIndex);
    }

    /// Drops the applied segments from memory whose files are complete. Ratis itself evicts only from a full cache.
    public static void evictClosedSegments(RaftLog log, long appliedIndex) {
        try (var _ = ((SegmentedRaftLog) log).writeLock()) {
            evictSegments(log, (long) call(GET_EVICTABLE_INDEX, get(WRITER, log)), appliedIndex);
        }
    }

    /// Ends the thread that evicts segments. A closing log would wait for it while holding a lock that it needs.
    public static void stopEviction(RaftLog log) {
        ((AwaitToRun) get(EVICTION, log)).close();
    }

    public static boolean hasQueuedWrites(RaftLog log) {
        return !((DataQueue<?>) get(WRITER_QUEUE, get(WRITER, log))).isEmpty();
    }

    /// Closes the open segment if it has an entry at or before `logIndex`, in the same way as Ratis does when it
    /// installs a snapshot. Ratis opens a new segment for the next entry.
    public static void closeOpenSegment(RaftLog log, long logIndex) {
        try (var _ = ((SegmentedRaftLog) log).writeLock()) {
            Object cache = call(GET_CACHE, log);
            Object open = call(GET_OPEN_SEGMENT, cache);
            if (open != null && (long) call(GET_START_INDEX, open) <= logIndex && (boolean) call(HAS_ENTRIES, open)) {
                call(CLOSE_SEGMENT, get(WRITER, log), open);
                call(ROLL_SEGMENT, cache, false);
            }
        }
    }

    private static Object call(Method method, Object owner, @Nullable Object... arguments) {
        return access(() -> method.invoke(owner, arguments));
    }

    private static Object get(Field field, Object owner) {
        return access(() -> field.get(owner));
    }

    private static Class<?> type(String name) {
        return access(() -> Class.forName("org.apache.ratis." + name, false, RaftServer.class.getClassLoader()));
    }

    private static Method method(Class<?> type, String name, Class<?>... parameters) {
        Method method = access(() -> type.getDeclaredMethod(name, parameters));
        method.setAccessible(true);
        return method;
    }

    private static Field field(Class<?> type, String name) {
        Field field = access(() -> type.getDeclaredField(name));
        field.setAccessible(true);
        return field;
    }

    @FunctionalInterface
    private interface ReflectiveStep<T> {
        T run() throws ReflectiveOperationException;
    }

    private static <T> T access(ReflectiveStep<T> step) {
        try {
            return step.run();
        } catch (ReflectiveOperationException failed) {
            throw new IllegalStateException("cannot access the internals of this Ratis version", failed);
        }
    }
}

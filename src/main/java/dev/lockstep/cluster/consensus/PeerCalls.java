package dev.lockstep.cluster.consensus;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.StoreId;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Calls between nodes that do not enter the log, for example to found a cluster or to fetch contents. They use
/// the same port as the log.
public interface PeerCalls extends AutoCloseable {
    /// The end of the reason with which a caller is refused whose key belongs to no member.
    String NO_MEMBER = "is that of no member";
    /// The call that members exchange at intervals, see `LineSurvey`.
    String GREETING = "line.greeting";

    /// Largest request or answer, in bytes.
    int MESSAGE_BYTES_MAX = Limits.CALL_BYTES_MAX;

    /// The peer to call.
    ///
    /// @param store   the only store that may answer; empty if any may
    /// @param address the last known one
    record Target(Optional<StoreId> store, Address address) {
        /// In place of a key that is not known yet. No key has this digest.
        public static final StoreId ANYBODY = new StoreId("0".repeat(32));

        /// Whoever listens there, with any key. Its answers prove nothing.
        public static Target anybodyAt(Address address) {
            return new Target(Optional.of(ANYBODY), address);
        }

        public static Target of(Member member) {
            return new Target(Optional.of(member.store()), member.address());
        }

        public static Target at(Address address) {
            return new Target(Optional.empty(), address);
        }
    }

    /// Calls a peer. Does not block.
    ///
    /// @return completes with the answer; fails with an [IOException] if the peer cannot be reached, reports an
    ///     error or does not answer in time
    CompletableFuture<Bytes> call(Target peer, String method, Bytes request, Duration timeout);

    /// Like [#call], for calls that carry files and so may take any time on a thin line. Only silence ends such a call:
    /// no byte of any answer of the peer for `silenceMax`. Calls to a far peer are compressed.
    default CompletableFuture<Bytes> carry(Member peer, String method, Bytes request, Duration silenceMax) {
        return call(Target.of(peer), method, request, silenceMax);
    }

    @Override
    void close();

    /// The node that made a call.
    ///
    /// @param store proven by its key; empty in a cluster without keys
    /// @param host  the IP address from which the call came
    record Caller(Optional<StoreId> store, String host) {}

    /// The peer's host refuses connections, so its process has ended.
    final class Ended extends IOException {
        public Ended(String reason, Throwable cause) {
            super(reason, cause);
        }
    }

    /// The peer has not answered in time.
    final class Silent extends IOException {
        public Silent(String reason) {
            super(reason);
        }
    }

    /// The caller has no right to make this call. The node that refuses it also logs a warning.
    final class Refused extends IOException {
        public Refused(String reason) {
            super(reason);
        }
    }

    /// Answers calls, each on its own virtual thread.
    @FunctionalInterface
    interface Service {
        /// @throws IOException if the call fails; the caller receives the message as the reason
        Bytes serve(Caller caller, String method, Bytes request) throws IOException;
    }
}

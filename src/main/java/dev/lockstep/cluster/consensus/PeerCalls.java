package dev.lockstep.cluster.consensus;

import dev.lockstep.base.failure.CodedException;
import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.StoreId;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Direct remote calls between nodes, which bypass the Raft log. Examples are the calls to found a cluster and to
/// fetch file contents. The calls use the same port as Raft.
public interface PeerCalls extends AutoCloseable {
    /// The name of the call that members exchange periodically. See `LinkSurvey`.
    String GREETING = "line.greeting";

    /// The maximum size of a request or an answer, in bytes.
    int MESSAGE_BYTES_MAX = Limits.CALL_BYTES_MAX;

    /// The peer to call.
    ///
    /// @param store the id of the state directory that the answering node must have, or empty if any node may
    ///     answer
    /// @param address the last known address of the peer
    record Target(Optional<StoreId> store, Address address) {
        /// A placeholder for a key that is not known yet. No real key has this digest.
        public static final StoreId ANYBODY = new StoreId("0".repeat(32));

        /// Returns a target that accepts any node at the address, with any key. The answers of that node are
        /// not authenticated.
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

    /// Calls a peer without blocking.
    ///
    /// @return a future that completes with the answer. It fails with an [IOException] if the peer is
    ///     unreachable, reports an error or does not answer in time
    CompletableFuture<Bytes> call(Target peer, String method, Bytes request, Duration timeout);

    /// Like [#call], but for calls that transfer files and may therefore take arbitrarily long on a slow link.
    /// The timeout `silenceMax` is an idle timeout: any byte from the peer resets it, even a byte that answers
    /// another call. Calls to a high-latency peer are compressed.
    default CompletableFuture<Bytes> carry(Member peer, String method, Bytes request, Duration silenceMax) {
        return call(Target.of(peer), method, request, silenceMax);
    }

    @Override
    void close();

    /// The node that made a call.
    ///
    /// @param store the id of the caller's state directory, as proved by the caller's TLS key, or empty in a
    ///     cluster without keys
    /// @param host the IP address from which the call came
    record Caller(Optional<StoreId> store, String host) {}

    /// Thrown when the peer's host refuses the connection, which means that the peer's process has exited.
    final class Ended extends IOException {
        public Ended(String reason, Throwable cause) {
            super(reason, cause);
        }
    }

    /// Thrown when the peer does not answer in time.
    final class Silent extends IOException {
        public Silent(String reason) {
            super(reason);
        }
    }

    /// Thrown when the caller is not permitted to make a call. The node that refuses the call also logs a
    /// warning.
    final class Refused extends CodedException {
        public Refused(String reason) {
            this(ErrorCode.REFUSED, reason);
        }

        public Refused(ErrorCode code, String reason) {
            super(code, reason);
        }
    }

    /// Answers calls, each on its own virtual thread.
    @FunctionalInterface
    interface Service {
        /// @throws IOException if the call fails; the caller receives a [CodedException] with the message
        Bytes serve(Caller caller, String method, Bytes request) throws IOException, InterruptedException;
    }
}

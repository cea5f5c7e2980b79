package dev.lockstep.cluster.members.setup;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import dev.lockstep.cluster.members.JoinAnswers;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/// Calls between machines that know the same [Secret], whether or not they are members. Both the request and the
/// answer carry a proof of the secret. Thread-safe.
final class SecretCalls {
    static final String PREFIX = JoinAnswers.PREFIX + "up.";
    /// The call that asks the node at an address for its key. This is the only call without a proof of the shared
    /// secret. The proof in the next call confirms that the key is genuine.
    private static final String KEY = PREFIX + "key";
    /// The call that asks a machine for its [Wire.Introduction].
    static final String MEET = PREFIX + "meet";
    /// The call that sends a `FoundingRecord` to a founder.
    static final String RECORD = PREFIX + "record";
    /// The call that asks a member for an `Invitation`.
    static final String INVITE = PREFIX + "invite";

    /// This timeout is long, because the first TLS handshake of a new process takes seconds on a busy machine.
    static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final StoreId self;
    private final Secret secret;
    private final PeerCalls calls;

    /// Answers callers that have proved their knowledge of the shared secret.
    @FunctionalInterface
    interface Answers {
        Bytes answer(StoreId caller, String method, Bytes request) throws IOException, InterruptedException;
    }

    SecretCalls(StoreId self, Secret secret, PeerCalls calls) {
        this.self = self;
        this.secret = secret;
        this.calls = calls;
    }

    /// Asks the node that listens at an address for its key, and returns that node as a call target.
    Target find(Address address) throws IOException, InterruptedException {
        Bytes key = Futures.await(calls.call(Target.anybodyAt(address), KEY, Bytes.EMPTY, TIMEOUT), TIMEOUT);
        try {
            StoreId store = new StoreId(key.toUtf8());
            if (store.isKey() && !store.equals(Target.ANYBODY)) {
                return new Target(Optional.of(store), address);
            }
        } catch (IllegalArgumentException malformed) {
            // A malformed key is reported by the exception below.
        }
        throw new IOException(address + ": the node at this address did not present a valid key");
    }

    /// Asks the node at an address to introduce itself. A call that names a member would go to the address in the
    /// address book instead. The proofs of the secret confirm the key that the node has named.
    Wire.Introduction meetAt(Address address) throws IOException, InterruptedException {
        StoreId other = find(address).store().orElseThrow();
        return Messages.decode(
                Wire.Introduction.parser(), call(Target.anybodyAt(address), other, MEET, Bytes.EMPTY, TIMEOUT));
    }

    Bytes call(Target peer, String method, Bytes request, Duration timeout) throws IOException, InterruptedException {
        return call(peer, peer.store().orElseThrow(), method, request, timeout);
    }

    private Bytes call(Target peer, StoreId other, String method, Bytes request, Duration timeout)
            throws IOException, InterruptedException {
        Bytes answer = Futures.await(calls.call(peer, method, secret.prove(request, self, other), timeout), timeout);
        try {
            return secret.check(answer, other, self);
        } catch (IllegalArgumentException | PeerCalls.Refused unproven) {
            throw new IOException(
                    peer.address() + ": the node at this address does not know the shared secret", unproven);
        }
    }

    PeerCalls.Service serving(Answers answers) {
        return (caller, method, request) -> {
            if (method.equals(KEY)) {
                return Bytes.utf8(self.value());
            }
            StoreId other = caller.store().orElseThrow(() -> new PeerCalls.Refused("the caller did not present a key"));
            return secret.prove(answers.answer(other, method, secret.check(request, other, self)), self, other);
        };
    }
}

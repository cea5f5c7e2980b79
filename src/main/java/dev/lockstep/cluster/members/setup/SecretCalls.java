package dev.lockstep.cluster.members.setup;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import dev.lockstep.cluster.members.JoinAnswers;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/// Calls between machines that know the same [Secret], whether or not they are members. Request and answer each carry
/// the proof. Thread-safe.
record SecretCalls(StoreId self, Secret secret, PeerCalls calls) {
    static final String PREFIX = JoinAnswers.PREFIX + "up.";
    /// Asks whoever listens at an address for its key. The only call without a proof; the next one checks the answer.
    private static final String KEY = PREFIX + "key";
    /// Asks for a [dev.lockstep.base.wire.Wire.Introduction].
    static final String MEET = PREFIX + "meet";
    /// Hands a `FoundingRecord` to a founder.
    static final String RECORD = PREFIX + "record";
    /// Asks a member for an `Invitation`.
    static final String INVITE = PREFIX + "invite";

    /// The first handshake of a process that has just started takes seconds on a busy machine.
    static final Duration TIMEOUT = Duration.ofSeconds(5);

    /// Answers callers that have proven the secret.
    @FunctionalInterface
    interface Answers {
        Bytes answer(StoreId caller, String method, Bytes request) throws IOException, InterruptedException;
    }

    /// The node that listens at an address.
    Target find(Address address) throws IOException, InterruptedException {
        Bytes key = Futures.await(calls.call(Target.anybodyAt(address), KEY, Bytes.EMPTY, TIMEOUT), TIMEOUT);
        try {
            StoreId store = new StoreId(key.toUtf8());
            if (store.isKey() && !store.equals(Target.ANYBODY)) {
                return new Target(Optional.of(store), address);
            }
        } catch (IllegalArgumentException malformed) {
            // Reported below.
        }
        throw new IOException(address + ": answers without a key");
    }

    Bytes call(Target peer, String method, Bytes request, Duration timeout) throws IOException, InterruptedException {
        StoreId other = peer.store().orElseThrow();
        Bytes answer = Futures.await(calls.call(peer, method, secret.prove(request, self, other), timeout), timeout);
        try {
            return secret.check(answer, other, self);
        } catch (IllegalArgumentException | PeerCalls.Refused unproven) {
            throw new IOException(peer.address() + ": answers without knowing the secret", unproven);
        }
    }

    /// The service for [#PREFIX].
    PeerCalls.Service serving(Answers answers) {
        return (caller, method, request) -> {
            if (method.equals(KEY)) {
                return Bytes.utf8(self.value());
            }
            StoreId other = caller.store().orElseThrow(() -> new PeerCalls.Refused("no key was shown"));
            try {
                return secret.prove(answers.answer(other, method, secret.check(request, other, self)), self, other);
            } catch (IllegalArgumentException malformed) {
                throw new IOException(malformed.getMessage(), malformed);
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
                throw new IOException("stopping", interrupted);
            }
        };
    }
}

package dev.lockstep.interfaces.api.request;

import dev.lockstep.base.model.Digest;
import dev.lockstep.cluster.catalog.records.ClusterCredential;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.interfaces.node.Node;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.SortedMap;

/// Checks, creates and revokes the credentials that all servers accept. Thread-safe; the methods block.
///
/// A node accepts such a credential only if the leader has confirmed the node's catalog within [#LEASE]. A node
/// that was down, has just joined or is disconnected therefore never accepts a revoked credential.
public final class ClusterAccess {
    private static final Duration LEASE = Duration.ofSeconds(1);

    private final Node node;

    /// The result of checking a secret.
    sealed interface Authentication {
        record Accepted(ClusterCredential credential) implements Authentication {}

        record Unknown() implements Authentication {}

        /// The credential may have been created or revoked without this node.
        ///
        /// @param isKnown whether this node's catalog has the credential
        record NoQuorum(boolean isKnown) implements Authentication {}
    }

    public ClusterAccess(Node node) {
        this.node = node;
    }

    Authentication check(Digest secret) throws InterruptedException {
        if (!isFresh()) {
            return new Authentication.NoQuorum(withSecret(secret).isPresent());
        }
        return withSecret(secret)
                .<Authentication>map(Authentication.Accepted::new)
                .orElseGet(Authentication.Unknown::new);
    }

    /// Returns whether this node knows the current credentials.
    public boolean isFresh() throws InterruptedException {
        return node.hasQuorum() && node.queries().freshness().await(LEASE);
    }

    /// Looks a secret up in this node's catalog, which may be out of date.
    Optional<ClusterCredential> withSecret(Digest secret) {
        return node.read(view -> view.credentials().withSecret(secret));
    }

    /// Returns the credentials by name. Without a quorum, they may be out of date.
    public SortedMap<String, ClusterCredential> all() throws InterruptedException {
        boolean _ = isFresh();
        return node.read(view -> view.credentials().all());
    }

    /// Creates or replaces a credential. Every server that has a quorum accepts it when this method returns.
    public void add(ClusterCredential credential) throws IOException, InterruptedException {
        decide(new Command.SetCredential(credential.name(), Optional.of(credential)));
        if (!withSecret(credential.secret()).equals(Optional.of(credential))) {
            throw new IOException("another credential already uses this secret, or the limit of "
                    + ClusterCredential.COUNT_MAX + " credentials is reached; see `lockstep access`");
        }
    }

    /// Revokes a credential, and returns whether it existed. No server accepts it when this method returns.
    public boolean remove(String name) throws IOException, InterruptedException {
        boolean exists = all().containsKey(name);
        if (exists) {
            decide(new Command.SetCredential(name, Optional.empty()));
        }
        return exists;
    }

    private void decide(Command.SetCredential change) throws IOException, InterruptedException {
        if (node.refusal().isPresent()) {
            throw new IOException("a reader or witness cannot change the credentials of all servers; use a server");
        }
        try {
            node.members().decide(change);
        } catch (IOException undecided) {
            throw new IOException(
                    "no majority of the nodes has confirmed the change of " + change.name()
                            + "; see `lockstep status`, and repeat this command",
                    undecided);
        }
        // Other nodes may use the previous credentials until their leases have expired.
        Thread.sleep(LEASE);
    }
}

package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.model.naming.AttributeSelection;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/// A command in the log. [CommandCodec] encodes it.
public sealed interface Command {
    /// Changes the history without changing any entry.
    record ChangeHistory(HistoryCommand command) implements Command {}

    /// A node proposes changes.
    record Propose(Proposal proposal) implements Command {}

    /// Permanently bans a node's state directory from the cluster. The node may rejoin with a new state
    /// directory.
    record PermitReplacement(NodeId node, StoreId old) implements Command {}

    /// Creates an invitation, which lets one new node join by presenting a secret.
    ///
    /// @param secret the digest of the secret
    /// @param untilMillis when the invitation expires, in milliseconds since 1970. Expiry is checked against the
    ///     clock of the member that the new node contacts
    record Invite(Digest secret, long untilMillis) implements Command {}

    /// Admits a new node that has presented the secret of an invitation.
    record Admit(Digest secret, NodeId node, StoreId store) implements Command {}

    /// Raises the cluster's format to the format in which this command is encoded, and changes nothing else.
    record RaiseFormat() implements Command {}

    /// Permanently switches the cluster to replicating owners by numeric id. See docs/owner.md.
    record UseOwnerNumbers() implements Command {}

    /// Permanently adds these extended attributes to those that the cluster replicates. See docs/samba.md.
    record ReplicateAttributes(AttributeSelection selection) implements Command {}

    /// Replaces the record of a cluster lock (compare-and-set). The command has no effect if the record has
    /// another version.
    ///
    /// @param version the version of the record to replace, or 0 if the lock must be free
    /// @param next empty to release the lock
    /// @param run if present, replaces the record of the last run
    record SwapLock(RelativePath path, long version, Optional<HeldLock> next, Optional<LockRun> run)
            implements Command {
        public SwapLock {
            if (path.toBytes().size() > HeldLock.PATH_BYTES_MAX) {
                throw new IllegalArgumentException(
                        "the path of a lock may have at most " + HeldLock.PATH_BYTES_MAX + " bytes");
            }
        }

        Wire.LockSwap message() {
            Wire.LockSwap.Builder message = Wire.LockSwap.newBuilder()
                    .setPath(Messages.share(path.toBytes()))
                    .setVersion(version);
            next.map(HeldLock::message).ifPresent(message::setNext);
            run.map(LockRun::message).ifPresent(message::setRun);
            return message.build();
        }

        static SwapLock of(Wire.LockSwap message) {
            return new SwapLock(
                    RelativePath.of(Messages.copy(message.getPath())),
                    message.getVersion(),
                    message.hasNext() ? Optional.of(HeldLock.of(message.getNext())) : Optional.empty(),
                    message.hasRun() ? Optional.of(LockRun.of(message.getRun())) : Optional.empty());
        }
    }

    /// Records that the cluster was recovered from the loss of a majority, which may have reused log indexes.
    ///
    /// @param id a number that differs for each recovery, by which clients notice the recovery
    record NoteRecovery(long id) implements Command {}

    /// Creates, replaces or revokes the API credential with this name.
    ///
    /// @param next empty to revoke the credential
    record SetCredential(String name, Optional<ClusterCredential> next) implements Command {
        public SetCredential {
            if (!next.map(ClusterCredential::name).orElse(name).equals(name)) {
                throw new IllegalArgumentException("the credential is not named " + name);
            }
        }

        Wire.CredentialChange message() {
            Wire.CredentialChange.Builder message =
                    Wire.CredentialChange.newBuilder().setName(name);
            next.map(ClusterCredential::message).ifPresent(message::setNext);
            return message.build();
        }

        static SetCredential of(Wire.CredentialChange message) {
            return new SetCredential(
                    message.getName(),
                    message.hasNext() ? Optional.of(ClusterCredential.of(message.getNext())) : Optional.empty());
        }
    }

    /// Replaces the log indexes that users have named with `lockstep mark`.
    record NoteMarks(SortedSet<Long> logIndexes) implements Command {
        public static final int MARKS_MAX = 10_000;

        public NoteMarks {
            if (logIndexes.size() > MARKS_MAX || logIndexes.stream().anyMatch(index -> index < 0)) {
                throw new IllegalArgumentException("there are too many marks, or one has a negative log index");
            }
            logIndexes = Collections.unmodifiableSortedSet(new TreeSet<>(logIndexes));
        }
    }

    /// Advances the removal of a voter by replacing the [VoterRemoval] record (compare-and-set). The command has
    /// no effect if another command has replaced the record first.
    ///
    /// @param after the log index of the record to replace, or 0 if there is no record yet
    record StepRemoval(long after, VoterRemoval removal) implements Command {}
}

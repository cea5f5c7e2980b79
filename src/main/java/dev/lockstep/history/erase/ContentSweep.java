package dev.lockstep.history.erase;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.disk.content.CopyLeases;
import dev.lockstep.disk.content.ErasableContents;
import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.disk.index.Workspace;
import dev.lockstep.replication.transfer.Holders;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Erases from this node all file contents that the catalog does not refer to (mark and sweep). A member that was
/// offline therefore needs no list of what to erase. A file content that another path still uses is kept
/// automatically. Not thread-safe.
///
/// The catalog does not yet refer to the content of a pending change, but the proposing node may rely on this
/// node's copy. A file content is therefore erased only after these steps, in this order:
///
/// 1. This node asks all members whether a pending change needs the content (a *claim*). No member claims it.
/// 2. This node applies every commit that was made before these answers.
/// 3. The Raft client sessions of the members that did not answer are revoked (fencing). These members then have
///    to send the contents of their pending changes again.
/// 4. This node checks that no proposing node has requested its copy since step 1.
final class ContentSweep {
    private static final int ASKED_MAX = 4096;

    /// How long the erasure waits for a file content that a member still needs for a pending change. If that
    /// change was already committed or replaced, the member releases the content within this time. Otherwise, the
    /// change really is pending, and the content is not erased.
    private static final long CLAIM_PATIENCE_NANOS = Duration.ofSeconds(45).toNanos();

    private final ErasingMember member;
    private final ErasableContents contents;
    private final CopyLeases.Observer leases;
    private final RecordedContents recorded;

    /// The file contents that may be erased. The catalog does not refer to them, and they were already on disk at
    /// the first listing. Contents that arrive later belong to newer changes, and are not erased.
    private final SpillingSet<Digest> candidates;

    /// The file contents in `candidates` for which this node still has to ask whether another member needs them.
    private final SpillingSet<Digest> unasked;

    private OptionalLong listedNanos = OptionalLong.empty();
    private @Nullable Inquiry inquiry;

    private record Inquiry(List<Digest> asked, Holders claimants, CompletableFuture<Long> commitIndex) {}

    ContentSweep(ErasingMember member, CopyLeases.Observer leases, RecordedContents recorded, Workspace.Scope scope) {
        this.member = member;
        this.contents = member.stores().contents().erasable();
        this.leases = leases;
        this.recorded = recorded;
        this.candidates = scope.set(Codec.DIGEST);
        this.unasked = scope.set(Codec.DIGEST);
    }

    /// @return whether all unreferenced file contents have been erased
    boolean step() throws IOException {
        if (inquiry != null && !inquiry.commitIndex().isCompletedExceptionally()) {
            if (member.catalog().appliedIndex() < inquiry.commitIndex().getNow(Long.MAX_VALUE)) {
                return false;
            }
            eraseUnclaimed(inquiry);
        }
        inquiry = null;
        if (unasked.isEmpty() && list() && unasked.isEmpty()) {
            contents.trimSharedFiles();
            return true;
        }
        List<Digest> asked = unasked.after(null, ASKED_MAX);
        var _ = leases.observe(asked);
        Holders claimants = member.search().claimants(asked);
        inquiry = new Inquiry(asked, claimants, member.consensus().readIndex());
        return false;
    }

    /// Returns whether more than one batch of file contents is left. If so, the caller can call [#step] again
    /// without a pause.
    boolean hasFurtherParts() {
        return unasked.size() > ASKED_MAX;
    }

    /// Lists the stored file contents, and queues those that still have to be erased. Returns whether the listing
    /// was complete.
    private boolean list() throws IOException {
        boolean isComplete = contents.forEach(content -> {
            if ((listedNanos.isEmpty() || candidates.contains(content)) && !recorded.contains(content)) {
                candidates.add(content);
                unasked.add(content);
            }
        });
        if (isComplete && listedNanos.isEmpty()) {
            listedNanos = OptionalLong.of(member.clock().getAsLong());
        }
        return isComplete;
    }

    private void eraseUnclaimed(Inquiry answered) throws IOException {
        // Pending proposals rely only on file contents that are stored on voters. A non-voting node can
        // therefore erase its copy without first revoking the sessions of unreachable members.
        List<Proposal> revocations = member.search().isVoter(member.self().node())
                ? revocations(answered.claimants().unreached())
                : List.of();
        boolean isPatient =
                listedNanos.isEmpty() || member.clock().getAsLong() - listedNanos.getAsLong() < CLAIM_PATIENCE_NANOS;
        boolean needsFencing = false;
        for (Digest content : answered.asked()) {
            unasked.remove(content);
            boolean isClaimed = !answered.claimants().of(content).isEmpty();
            if (recorded.contains(content) || (isClaimed && !isPatient)) {
                candidates.remove(content);
            } else if (!isClaimed && !revocations.isEmpty() && contents.mayBeLeased(content)) {
                needsFencing = true;
            } else if (!isClaimed) {
                leases.end(content, () -> contents.erase(content));
                FailPoint.ERASING_CONTENT.reach();
            }
        }
        if (needsFencing) {
            revocations.forEach(one -> {
                var _ = member.consensus().propose(member.stores().catalog().encode(new Command.Propose(one)));
            });
        }
    }

    private List<Proposal> revocations(Set<NodeId> silent) {
        return member.catalog()
                .read(view -> silent.stream()
                        .filter(node -> view.session(node).isRevocable())
                        .map(node -> Proposal.revoking(node, view.session(node).incarnation()))
                        .toList());
    }
}

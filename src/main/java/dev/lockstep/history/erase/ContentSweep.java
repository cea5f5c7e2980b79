package dev.lockstep.history.erase;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.CommandCodec;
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

/// Removes the contents that the catalog does not name from this node. So no list of erased contents has to be kept for
/// members that are away, and a content that another path has stays by itself. For one thread.
///
/// The catalog does not name the content of a pending change either, and its proposer may count on this node's copy. So
/// a content is only removed after these steps, in this order:
///
/// 1. No member claims it.
/// 2. This node has applied every commit from before those answers.
/// 3. The sessions of the members that did not answer are revoked (fencing). They copy their contents again.
/// 4. No proposer has asked for the copy since step 1.
final class ContentSweep {
    private static final int ASKED_MAX = 4096;

    /// The claim for a version that was decided or replaced ends sooner. One that lasts belongs to a pending file.
    private static final long CLAIM_PATIENCE_NANOS = Duration.ofSeconds(45).toNanos();

    private final ErasingMember member;
    private final ErasableContents contents;
    private final CopyLeases.Observer leases;
    private final RecordedContents recorded;

    /// The contents of the first listing. Those that arrive later belong to newer changes.
    private final SpillingSet<Digest> candidates;

    /// The candidates that the last listing has found, and that were not asked about since.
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

    /// @return whether all of them are gone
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

    /// Whether the next step has more to do than to wait.
    boolean hasFurtherParts() {
        return unasked.size() > ASKED_MAX;
    }

    /// @return whether the listing was complete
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
        // A reader's copies do not count towards a majority.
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
                var _ = member.consensus().propose(CommandCodec.encode(new Command.Propose(one)));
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

package dev.lockstep.interfaces.api;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.members.Members;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.history.verify.Barrier;
import dev.lockstep.history.verify.DeepState;
import dev.lockstep.history.verify.GatherReport;
import dev.lockstep.history.verify.Gathering;
import dev.lockstep.history.verify.SyncReport;
import dev.lockstep.history.verify.VerifyReport;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.api.request.ApiCall;
import dev.lockstep.interfaces.node.Node;
import dev.lockstep.interfaces.node.OwnerConversion;
import dev.lockstep.interfaces.overview.ClusterOverview;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/// Handles administrative requests: waiting for replication (`sync`), verification, halted deletions, settings
/// and cluster membership.
final class AdminResources {
    private static final Address MEMBER = new Address("10.0.0.1", 8001);
    private static final Pattern HOOK = Pattern.compile("[A-Za-z0-9_-]{1,64}");
    private static final int HOOKS_MAX = 100;
    private static final Duration SCAN_MAX = Duration.ofSeconds(5);
    private static final Duration ASK_AGAIN = Duration.ofMillis(20);

    private final Node node;
    private final ClusterOverview overview;

    AdminResources(Node node, ClusterOverview overview) {
        this.node = node;
        this.overview = overview;
    }

    void sync(ApiCall call) throws IOException, InterruptedException {
        RequestBodies.Sync asked = call.body(RequestBodies.Sync.class);
        Barrier.Reach reach =
                asked.all() ? Barrier.Reach.ALL : asked.up() ? Barrier.Reach.ANSWERING : Barrier.Reach.NONE;
        SyncReport report = node.verification().barrier().sync(reach, asked.scan(), call.timeout());
        call.json(report.done() ? HttpServletResponse.SC_OK : HttpServletResponse.SC_GATEWAY_TIMEOUT, report);
    }

    void gather(ApiCall call) throws IOException, InterruptedException {
        boolean isScan = call.body(RequestBodies.Gather.class).scan();
        String until = Objects.requireNonNullElse(call.request().getParameter("until"), "placed");
        if (!until.equals("placed") && !until.equals("committed")) {
            throw new IllegalArgumentException("the parameter 'until' must be 'placed' or 'committed'");
        }
        Gathering gathering = node.verification().barrier().gathering();
        GatherReport report = call.isSet("lock")
                ? gatherForLock(call)
                : until.equals("placed")
                        ? gathering.gather(call.path(), isScan, call.timeout())
                        : gathering.commitEverywhere(call.path(), isScan, call.timeout());
        call.json(report.done() ? HttpServletResponse.SC_OK : HttpServletResponse.SC_GATEWAY_TIMEOUT, report);
    }

    private GatherReport gatherForLock(ApiCall call) throws InterruptedException {
        Set<NodeId> silent = overview.silentMembers();
        // A holder whose lock was taken over may still have uncommitted files.
        silent.removeIf(member -> call.parameters("predecessor").contains(member.value()));
        return node.verification().locks().files().gather(call.path(), silent, call.timeout());
    }

    void verify(ApiCall call) throws IOException, InterruptedException {
        RequestBodies.Verify asked = call.body(RequestBodies.Verify.class);
        VerifyReport report = asked.deep()
                ? node.verification().folders().verifyDeep(!asked.isContinued(), call.timeout())
                : node.verification().folders().verify(call.timeout());
        boolean isRunning = report.deep().stream().anyMatch(DeepState::running);
        call.json(isRunning ? HttpServletResponse.SC_ACCEPTED : HttpServletResponse.SC_OK, report);
    }

    void forget(ApiCall call) throws IOException, InterruptedException {
        call.act(() -> Optional.of(node.editing().forgetter().forget(call.path(), call.timeout())
                + " entries are not replicated any more; the files stay"));
    }

    void acceptDisk(ApiCall call) throws IOException, InterruptedException {
        call.perform(() -> node.acceptDisk(call.path()));
    }

    /// Restores the files that are missing from this node's folder. The node keeps reporting these files as
    /// missing until its next scan, so the response waits up to 5 seconds for that scan.
    void restoreMissing(ApiCall call) throws IOException, InterruptedException {
        call.perform(() -> {
            node.restoreMissing();
            awaitResumed();
        });
    }

    void rollBack(ApiCall call) throws IOException, InterruptedException {
        call.perform(() -> {
            node.rollBack();
            awaitResumed();
        });
    }

    private void awaitResumed() throws InterruptedException {
        var _ = Polling.every(ASK_AGAIN)
                .atMost(SCAN_MAX)
                .poll(node::status, status -> status.missing() == 0 && !status.olderFolder());
    }

    void resumeDeletions(ApiCall call) throws IOException, InterruptedException {
        call.perform(node::resumeDeletions);
    }

    void hooks(ApiCall call) throws IOException {
        List<String> names = call.body(RequestBodies.HookReport.class).failing();
        if (names.size() > HOOKS_MAX || !names.stream().allMatch(HOOK.asMatchPredicate())) {
            throw new IllegalArgumentException("the field 'failing' must be a list of valid hook names");
        }
        overview.hooksFail(names);
        call.json(Map.of());
    }

    void owners(ApiCall call) throws IOException {
        call.json(new Responses.OwnerKind(node.editing().owners().isOn() ? "numbers" : "names"));
    }

    void useOwnerNumbers(ApiCall call) throws IOException, InterruptedException {
        call.report(() -> {
            // Ask the members which Lockstep version they run, because a member may have just been upgraded.
            var _ = overview.viewWithoutReasons();
            boolean isNew = node.editing().owners().agree();
            if (!call.body(RequestBodies.UseNumbers.class).convert()) {
                return new Responses.NumbersUsed(true, isNew, null, null);
            }
            OwnerConversion.Counts counts = node.editing().conversion().run();
            return new Responses.NumbersUsed(true, isNew || counts.converted() > 0, counts.converted(), counts.left());
        });
    }

    void reload(ApiCall call) throws IOException {
        try {
            call.json(node.config().tuning().reload());
        } catch (InvalidConfiguration mistake) {
            call.error(
                    HttpServletResponse.SC_UNPROCESSABLE_CONTENT, mistake.getMessage() + "; no settings were changed");
        }
    }

    // --- members ---

    void renewKey(ApiCall call) throws IOException, InterruptedException {
        boolean hasSecret = node.config().secret().isPresent();
        call.report(() -> new Responses.Renewal(
                node.members().renewal().begin(hasSecret, node.holders()).value()));
    }

    void invite(ApiCall call) throws IOException, InterruptedException {
        call.act(() -> Optional.of(node.members().invite()));
    }

    void remove(ApiCall call) throws IOException, InterruptedException {
        RequestBodies.Dismiss asked = call.body(RequestBodies.Dismiss.class);
        call.report(() -> {
            NodeId leaving = member(asked.node());
            if (node.members().wasRemoved(leaving)) {
                return new Responses.Done(true, false, null, null, List.of());
            }
            List<String> losses = node.members().remove(leaving, asked.force(), node.holders());
            return new Responses.Done(true, true, null, null, losses);
        });
    }

    void replace(ApiCall call) throws IOException, InterruptedException {
        RequestBodies.Dismiss asked = call.body(RequestBodies.Dismiss.class);
        call.report(() -> {
            Members.Replaced replaced = node.members().replace(member(asked.node()), asked.force(), node.holders());
            return new Responses.Done(
                    true,
                    null,
                    replaced.advice().orElse(null),
                    replaced.command().orElse(null),
                    replaced.losses());
        });
    }

    void transferVote(ApiCall call) throws IOException, InterruptedException {
        RequestBodies.TransferVote asked = call.body(RequestBodies.TransferVote.class);
        NodeId from = member(asked.node());
        NodeId to = NodeId.typed(ApiCall.required("to", asked.to()));
        call.report(() -> new Responses.Done(
                true, node.members().handover(node.holders()).transferVote(from, to), null, null, null));
    }

    void prepareLoss(ApiCall call) throws IOException, InterruptedException {
        NodeId voter = member(call.body(RequestBodies.PrepareLoss.class).node());
        call.perform(() -> node.members().handover(node.holders()).prepareLoss(voter));
    }

    void address(ApiCall call) throws IOException, InterruptedException {
        RequestBodies.Readdress asked = call.body(RequestBodies.Readdress.class);
        call.perform(() -> node.members()
                .moved(member(asked.node()), Address.typed(ApiCall.required("address", asked.address()), MEMBER)));
    }

    void transferLeadership(ApiCall call) throws IOException, InterruptedException {
        call.perform(() -> node.lines()
                .survey()
                .chooseLeader(member(call.body(RequestBodies.Lead.class).node()), false));
    }

    void pinLeader(ApiCall call) throws IOException, InterruptedException {
        call.perform(() -> node.lines()
                .survey()
                .chooseLeader(member(call.body(RequestBodies.Lead.class).node()), true));
    }

    void unpinLeader(ApiCall call) throws IOException, InterruptedException {
        call.perform(() -> node.lines().survey().unpinLeader());
    }

    void measureLinks(ApiCall call) throws IOException, InterruptedException {
        call.json(new Responses.Trials(node.lines().survey().measureLinks()));
    }

    private static NodeId member(String name) {
        return NodeId.typed(ApiCall.required("node", name));
    }
}

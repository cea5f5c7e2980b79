package dev.lockstep.api;

import dev.lockstep.cluster.Members;
import dev.lockstep.model.Address;
import dev.lockstep.model.NodeId;
import dev.lockstep.node.Node;
import dev.lockstep.node.OwnerConversion;
import dev.lockstep.overview.ClusterOverview;
import dev.lockstep.verify.Barrier;
import dev.lockstep.verify.DeepState;
import dev.lockstep.verify.GatherReport;
import dev.lockstep.verify.SyncReport;
import dev.lockstep.verify.VerifyReport;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;

/// Answers requests for actions of the node: barrier, verification, deletions, members.
final class OrderResources {
    private static final Address MEMBER = new Address("10.0.0.1", 8001);
    private static final Pattern HOOK = Pattern.compile("[A-Za-z0-9_-]{1,64}");
    private static final int HOOKS_MAX = 100;
    private static final Duration SCAN_MAX = Duration.ofSeconds(5);
    private static final Duration ASK_AGAIN = Duration.ofMillis(20);

    private final Node node;
    private final ClusterOverview overview;

    OrderResources(Node node, ClusterOverview overview) {
        this.node = node;
        this.overview = overview;
    }

    void sync(ApiCall call) throws IOException, InterruptedException {
        Barrier.Reach reach =
                flag(call, "all") ? Barrier.Reach.ALL : flag(call, "up") ? Barrier.Reach.ANSWERING : Barrier.Reach.NONE;
        SyncReport report = node.checks().barrier().sync(reach, flag(call, "scan"), call.timeout());
        call.json(report.done() ? HttpServletResponse.SC_OK : HttpServletResponse.SC_GATEWAY_TIMEOUT, report);
    }

    void gather(ApiCall call) throws IOException, InterruptedException {
        GatherReport report =
                node.checks().barrier().gathering().gather(call.path(), flag(call, "scan"), call.timeout());
        call.json(report.done() ? HttpServletResponse.SC_OK : HttpServletResponse.SC_GATEWAY_TIMEOUT, report);
    }

    void verify(ApiCall call) throws IOException, InterruptedException {
        VerifyReport report = flag(call, "deep")
                ? node.checks().folders().verifyDeep(!flag(call, "continue"), call.timeout())
                : node.checks().folders().verify(call.timeout());
        boolean isRunning = report.deep().stream().anyMatch(DeepState::running);
        call.json(isRunning ? HttpServletResponse.SC_ACCEPTED : HttpServletResponse.SC_OK, report);
    }

    private static boolean flag(ApiCall call, String name) {
        return call.body().path(name).asBoolean(false);
    }

    void forget(ApiCall call) throws IOException, InterruptedException {
        call.order(() -> Optional.of(node.requests().forgetter().forget(call.path(), call.timeout())
                + " entries are not replicated any more; the files stay"));
    }

    void acceptDisk(ApiCall call) throws IOException, InterruptedException {
        call.perform(() -> node.acceptDisk(call.path()));
    }

    /// The halt ends with the next scan. The answer waits for that, unless the folder is very large.
    void restoreMissing(ApiCall call) throws IOException, InterruptedException {
        call.perform(() -> {
            node.restoreMissing();
            long begun = System.nanoTime();
            while (node.status().missing() > 0 && System.nanoTime() - begun < SCAN_MAX.toNanos()) {
                Thread.sleep(ASK_AGAIN);
            }
        });
    }

    void resumeDeletions(ApiCall call) throws IOException, InterruptedException {
        call.perform(node::resumeDeletions);
    }

    void hooks(ApiCall call) throws IOException {
        List<String> names = call.body()
                .path("failing")
                .valueStream()
                .map(JsonNode::asString)
                .toList();
        if (names.size() > HOOKS_MAX || !names.stream().allMatch(HOOK.asMatchPredicate())) {
            throw new IllegalArgumentException("failing is a list of names of hooks");
        }
        overview.hooksFail(names);
        call.json(Map.of());
    }

    void owners(ApiCall call) throws IOException {
        call.json(Map.of("owners", node.requests().owners().isByNumber() ? "numbers" : "names"));
    }

    void useOwnerNumbers(ApiCall call) throws IOException, InterruptedException {
        call.report(() -> {
            // Asks the members for their builds: one may have been upgraded a moment ago.
            var _ = overview.viewWithoutReasons();
            boolean isNew = node.requests().owners().agree();
            if (!flag(call, "convert")) {
                return Map.of("changed", isNew);
            }
            OwnerConversion.Counts counts = node.requests().conversion().run();
            return Map.of(
                    "changed", isNew || counts.converted() > 0, "converted", counts.converted(), "left", counts.left());
        });
    }

    // --- members ---

    void invite(ApiCall call) throws IOException, InterruptedException {
        call.order(() -> Optional.of(node.members().invite()));
    }

    void remove(ApiCall call) throws IOException, InterruptedException {
        call.report(() -> Map.of(
                "givenUp",
                node.members()
                        .remove(member(call), flag(call, "force"), node.checks().holders())));
    }

    void replace(ApiCall call) throws IOException, InterruptedException {
        call.report(() -> {
            Members.Replaced replaced = node.members()
                    .replace(member(call), flag(call, "force"), node.checks().holders());
            Map<String, Object> answer = new TreeMap<>(Map.of("givenUp", replaced.losses()));
            replaced.command().ifPresent(command -> answer.put("command", command));
            replaced.advice().ifPresent(advice -> answer.put("advice", advice));
            return answer;
        });
    }

    void address(ApiCall call) throws IOException, InterruptedException {
        call.perform(() -> node.members().moved(member(call), Address.typed(call.required("address"), MEMBER)));
    }

    void transferLeadership(ApiCall call) throws IOException, InterruptedException {
        call.perform(() -> node.lines().survey().chooseLeader(member(call), false));
    }

    void pinLeader(ApiCall call) throws IOException, InterruptedException {
        call.perform(() -> node.lines().survey().chooseLeader(member(call), true));
    }

    void unpinLeader(ApiCall call) throws IOException, InterruptedException {
        call.perform(() -> node.lines().survey().unpinLeader());
    }

    void tryLines(ApiCall call) throws IOException, InterruptedException {
        call.json(Map.of("lines", node.lines().survey().tryLines()));
    }

    private static NodeId member(ApiCall call) {
        return NodeId.typed(call.required("node"));
    }
}

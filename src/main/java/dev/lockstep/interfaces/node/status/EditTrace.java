package dev.lockstep.interfaces.node.status;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.members.PeerQuestions;
import dev.lockstep.replication.replica.FolderReplica;
import dev.lockstep.replication.replica.core.StageTimes;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Shows how long each replication stage took for the latest edits of a file. The timings are collected from all
/// members that respond.
public final class EditTrace {
    public static final String TRACE = "verify.trace";
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final double NANOS_PER_MILLI = 1e6;

    private final NodeId self;
    private final FolderReplica replica;
    private final PeerQuestions questions;
    private final InstantSource clock;

    /// The timing of one replication stage of one edit on one node.
    ///
    /// @param stage the name of the stage; see [StageTime]
    /// @param ended when the stage ended, in milliseconds since 1970 by the clock of the node that collects the
    ///     trace
    /// @param tookMillis the duration of the stage
    public record TracedStage(String node, String stage, long ended, double tookMillis) {}

    public EditTrace(NodeId self, FolderReplica replica, PeerQuestions questions, InstantSource clock) {
        this.self = self;
        this.replica = replica;
        this.questions = questions;
        this.clock = clock;
    }

    /// Returns the stages of a file's latest edits, sorted by the time at which each stage ended.
    public List<TracedStage> of(RelativePath path) throws InterruptedException {
        Map<NodeId, Bytes> answers = questions.answers(TRACE, path.toBytes(), TIMEOUT);
        answers.put(self, answer(path.toBytes()));
        record Ago(long nanos, TracedStage passed) {}
        List<Ago> found = new ArrayList<>();
        long nowMillis = clock.millis();
        answers.forEach((node, answer) -> answer.toUtf8().lines().forEach(line -> {
            String[] words = line.split(" ");
            long agoNanos = Long.parseLong(words[1]);
            long ended = nowMillis - Duration.ofNanos(agoNanos).toMillis();
            double tookMillis = Long.parseLong(words[2]) / NANOS_PER_MILLI;
            found.add(new Ago(agoNanos, new TracedStage(node.value(), words[0], ended, tookMillis)));
        }));
        found.sort(Comparator.comparingLong(Ago::nanos).reversed());
        return found.stream().map(Ago::passed).toList();
    }

    /// Answers a peer's [#TRACE] request. The answer states how long ago each stage ended. Timestamps would be
    /// misleading, because the clocks of the nodes may differ.
    public Bytes answer(Bytes path) {
        List<StageTimes.Passed> passed = replica.trace(RelativePath.of(path)).join();
        return Bytes.utf8(passed.stream()
                .map(one -> one.stage() + " " + one.agoNanos() + " " + one.tookNanos())
                .collect(Collectors.joining("\n")));
    }
}

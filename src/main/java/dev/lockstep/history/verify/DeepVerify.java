package dev.lockstep.history.verify;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.members.PeerQuestions;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// Makes every node read and verify all its files, and collects the progress of each node. Thread-safe.
public final class DeepVerify {
    public static final String DEEP = "verify.deep";
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
    private static final String START = "start";
    private static final String LOOK = "look";

    private final NodeId self;
    private final Scrub scrub;
    private final PeerQuestions questions;
    private final Consumer<Throwable> failed;

    /// @param failed receives an unexpected exception that aborts the verification
    public DeepVerify(NodeId self, Scrub scrub, PeerQuestions questions, Consumer<Throwable> failed) {
        this.self = self;
        this.scrub = scrub;
        this.questions = questions;
        this.failed = failed;
    }

    /// Starts the verification on every reachable node on which it is not already running.
    void start() throws InterruptedException {
        scrub.start(failed);
        var _ = questions.answers(DEEP, Bytes.utf8(START), ASK_TIMEOUT);
    }

    /// @return the state of every member that answers. The method returns when all these members have finished,
    ///     or when the timeout expires
    List<DeepState> await(Duration timeout) throws InterruptedException {
        return Polling.every(POLL_INTERVAL)
                .atMost(timeout)
                .poll(this::states, states -> states.stream().noneMatch(DeepState::running));
    }

    private List<DeepState> states() throws InterruptedException {
        List<DeepState> states = new ArrayList<>(List.of(own()));
        for (Map.Entry<NodeId, Bytes> answer :
                questions.answers(DEEP, Bytes.utf8(LOOK), ASK_TIMEOUT).entrySet()) {
            try {
                states.add(decode(answer.getKey(), answer.getValue()));
            } catch (IOException | RuntimeException strange) {
                List<PathProblem> problem = List.of(new PathProblem("", String.valueOf(strange.getMessage())));
                states.add(new DeepState(answer.getKey().value(), false, 0, 0, 0, List.of(), problem, false));
            }
        }
        return states;
    }

    public Bytes serve(Bytes request) {
        if (request.toUtf8().equals(START)) {
            scrub.start(failed);
        }
        return encode(own());
    }

    private DeepState own() {
        Scrub.Progress now = scrub.progress();
        return new DeepState(
                self.value(),
                now.isRunning(),
                now.files(),
                now.filesTotal(),
                now.bytes(),
                PathProblem.of(now.damaged()),
                PathProblem.of(now.unreadable()),
                now.isAllRepaired() && now.unreadable().isEmpty());
    }

    /// Encodes a state as text. The first line has the totals. Each further line describes a damaged (`d`) or
    /// unreadable (`u`) file, with a tab between the path and the reason.
    static Bytes encode(DeepState state) {
        StringBuilder text = new StringBuilder();
        text.append(state.running())
                .append(' ')
                .append(state.files())
                .append(' ')
                .append(state.filesTotal());
        text.append(' ').append(state.bytes()).append(' ').append(state.good());
        state.damaged()
                .forEach(one ->
                        text.append("\nd").append(one.path()).append('\t').append(one.reason()));
        state.unreadable()
                .forEach(one ->
                        text.append("\nu").append(one.path()).append('\t').append(one.reason()));
        return Bytes.utf8(text.toString());
    }

    static DeepState decode(NodeId node, Bytes bytes) throws IOException {
        List<String> lines = bytes.toUtf8().lines().toList();
        String[] words = lines.isEmpty() ? new String[0] : lines.getFirst().split(" ");
        if (words.length != 5) {
            throw new IOException("the peer sent a malformed verification result");
        }
        return new DeepState(
                node.value(),
                Boolean.parseBoolean(words[0]),
                Long.parseLong(words[1]),
                Long.parseLong(words[2]),
                Long.parseLong(words[3]),
                problems(lines, 'd'),
                problems(lines, 'u'),
                Boolean.parseBoolean(words[4]));
    }

    private static List<PathProblem> problems(List<String> lines, char kind) {
        return lines.stream()
                .skip(1)
                .filter(line -> line.charAt(0) == kind && line.indexOf('\t') > 0)
                .map(line ->
                        new PathProblem(line.substring(1, line.indexOf('\t')), line.substring(line.indexOf('\t') + 1)))
                .toList();
    }
}

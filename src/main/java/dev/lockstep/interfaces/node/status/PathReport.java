package dev.lockstep.interfaces.node.status;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.members.PeerQuestions;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.ignore.IgnoreRules;
import dev.lockstep.interfaces.node.checks.IgnoreCheck;
import dev.lockstep.replication.replica.FolderReplica;
import dev.lockstep.replication.replica.PathState;
import dev.lockstep.replication.transfer.Receiving;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Answers "why is my file not there?" with one line for each member that has the folder.
public final class PathReport {
    public static final String STATE = "verify.state";

    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final long MEGABYTE = 1_000_000;

    private final NodeId self;
    private final FolderRoot folder;
    private final FolderReplica replica;
    private final PeerQuestions peers;
    private final Surroundings node;

    /// The facts that other parts of this node have.
    public record Surroundings(IgnoreCheck rules, BooleanSupplier hasMajority, Supplier<List<Receiving>> receiving) {}

    /// The state of a path on one server.
    ///
    /// @param state  one of the words of [State]
    /// @param cause  may name other files and programs; empty if the state says it all
    /// @param advice the remedy; empty if none is needed
    public record OnServer(String node, String state, String cause, String advice) {
        public String line() {
            return node + ": " + state + (cause.isEmpty() ? "" : ": " + cause) + "."
                    + (advice.isEmpty() ? "" : " " + advice);
        }
    }

    /// The words that scripts may match.
    private enum State {
        THERE("there"),
        ABSENT("not there"),
        OUTDATED("older version"),
        IGNORED("ignored"),
        UNSUPPORTED("not replicated"),
        UNCOMMITTED("not committed"),
        UNPLACED("not placed"),
        UNKNOWN("unknown");

        private final String word;

        State(String word) {
            this.word = word;
        }
    }

    /// The answer of one server, which does not know about the others.
    private record Own(State state, long logIndex, String cause, String advice) {
        private Bytes encode() {
            return Bytes.utf8(String.join("\n", state.name(), Long.toString(logIndex), advice, cause));
        }

        /// A later version may have more states.
        private static Own decode(Bytes answer) {
            List<String> lines = List.of(answer.toUtf8().split("\n", 4));
            State state = Stream.of(State.values())
                    .filter(one -> one.name().equals(lines.getFirst()))
                    .findFirst()
                    .orElse(State.UNKNOWN);
            return new Own(state, Long.parseLong(lines.get(1)), lines.get(3), lines.get(2));
        }
    }

    public PathReport(NodeId self, FolderRoot folder, FolderReplica replica, PeerQuestions peers, Surroundings node) {
        this.self = self;
        this.folder = folder;
        this.replica = replica;
        this.peers = peers;
        this.node = node;
    }

    /// Sorted by the name of the server.
    ///
    /// @param path not the root
    public List<OnServer> of(RelativePath path) throws IOException, InterruptedException {
        Map<NodeId, Own> answers = new TreeMap<>();
        Own silent = new Own(
                State.UNKNOWN, 0, "the server does not answer, or runs an older version", "See lockstep status.");
        List<NodeId> asked = peers.addressees();
        asked.forEach(peer -> answers.put(peer, silent));
        peers.answers(STATE, path.toBytes(), TIMEOUT).forEach((peer, answer) -> answers.put(peer, Own.decode(answer)));
        if (asked.contains(self)) {
            answers.put(self, own(path));
        }
        return answers.entrySet().stream()
                .map(one -> {
                    Own own = besideOthers(one.getValue(), answers);
                    return new OnServer(one.getKey().value(), own.state().word, own.cause(), own.advice());
                })
                .toList();
    }

    /// A server that has all it knows of may still lack a change.
    private static Own besideOthers(Own own, Map<NodeId, Own> all) {
        if (own.state() != State.THERE && own.state() != State.ABSENT) {
            return own;
        }
        State lacking = own.state() == State.THERE ? State.OUTDATED : State.ABSENT;
        Optional<NodeId> writer = all.entrySet().stream()
                .filter(one -> one.getValue().state() == State.UNCOMMITTED)
                .map(Map.Entry::getKey)
                .findFirst();
        if (writer.isPresent()) {
            return new Own(
                    lacking, own.logIndex(), "the change on " + writer.get().value() + " is not committed", "");
        }
        boolean isBehind = all.values().stream().anyMatch(other -> other.logIndex() > own.logIndex());
        return isBehind
                ? new Own(
                        lacking,
                        own.logIndex(),
                        "the servers have not all received the same commits yet",
                        "If this lasts, see lockstep status.")
                : own;
    }

    /// Answers the request [#STATE] of a peer.
    public Bytes answer(Bytes path) throws IOException {
        return own(RelativePath.of(path)).encode();
    }

    private Own own(RelativePath path) throws IOException {
        PathState found = replica.state(path).join();
        Optional<Own> ignored = found.logIndex() == 0 ? ignored(path) : Optional.empty();
        if (ignored.isPresent()) {
            return ignored.get();
        }
        String cause = "it " + found.cause() + programs(found.openFile());
        long index = found.logIndex();
        return switch (found.stage()) {
            case THERE -> new Own(State.THERE, index, "", "");
            case ABSENT ->
                stamp(path).isEmpty()
                        ? new Own(State.ABSENT, index, "", "")
                        : new Own(
                                State.UNCOMMITTED,
                                index,
                                "the node has not scanned it yet",
                                "lockstep sync --scan finds it now.");
            case NOT_REPLICATED -> new Own(State.UNSUPPORTED, index, cause, "See docs/different.md.");
            case OPEN ->
                new Own(
                        State.UNCOMMITTED,
                        index,
                        cause,
                        "Close it there, or send its present state with lockstep sync.");
            case UNCOMMITTED ->
                node.hasMajority().getAsBoolean()
                        ? new Own(State.UNCOMMITTED, index, cause, "")
                        : new Own(
                                State.UNCOMMITTED,
                                index,
                                "no majority of the servers answers",
                                "Start the other servers, or repair the network; see lockstep status.");
            case BLOCKED -> new Own(State.UNCOMMITTED, index, cause, "lockstep status on that server says what to do.");
            case UNPLACED -> new Own(State.UNPLACED, index, cause + progress(path), "");
            case UNPLACEABLE ->
                new Own(
                        State.UNPLACED,
                        index,
                        cause,
                        found.openFile().isPresent()
                                ? "Close it there."
                                : "Remove the cause there; the node tries again by itself.");
        };
    }

    /// A rule counts only on a server that has the file.
    private Optional<Own> ignored(RelativePath path) throws IOException {
        return stamp(path).isEmpty()
                ? Optional.empty()
                : Optional.of(node.rules().of(path, false))
                        .filter(IgnoreCheck.Ruling::ignored)
                        .map(ruling -> new Own(
                                State.IGNORED,
                                0,
                                "line " + ruling.line() + " of " + IgnoreRules.FILE + " matches it: " + ruling.rule(),
                                "Change that line to replicate it."));
    }

    private String programs(Optional<RelativePath> openFile) {
        if (openFile.isEmpty()) {
            return "";
        }
        try (FileHandle file = folder.openRead(openFile.get())) {
            List<String> programs = file.writingPrograms();
            return programs.isEmpty() ? "" : ", in " + String.join(" and ", programs);
        } catch (IOException unknown) {
            // The names are only an explanation.
            return "";
        }
    }

    private String progress(RelativePath path) {
        return node.receiving().get().stream()
                .filter(one -> one.path().equals(Optional.of(path)))
                .map(one -> " (" + one.receivedBytes() / MEGABYTE + " of "
                        + Math.ceilDiv(one.content().sizeBytes(), MEGABYTE) + " MB from "
                        + one.source().value() + ")")
                .findFirst()
                .orElse("");
    }

    private Optional<Stamp> stamp(RelativePath path) {
        try {
            return Optional.ofNullable(folder.stat(path));
        } catch (IOException unreadable) {
            // The scan lists the directory above.
            return Optional.empty();
        }
    }
}

package dev.lockstep.interfaces.node.status;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.base.text.Words;
import dev.lockstep.cluster.members.PeerQuestions;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Kind;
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
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Reports the replication state of one path, with one line for each member that has the folder. The report
/// answers the question "why is my file not there?".
public final class PathReport {
    public static final String STATE = "verify.state";

    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final Duration CATCH_UP_MAX = TIMEOUT.dividedBy(3);

    private final NodeId self;
    private final FolderRoot folder;
    private final FolderReplica replica;
    private final PeerQuestions peers;
    private final Surroundings node;

    /// The information that the report needs from other components of this node.
    public record Surroundings(
            IgnoreCheck rules,
            BooleanSupplier hasMajority,
            Supplier<Future<Long>> readIndex,
            Supplier<List<Receiving>> receiving) {}

    /// The state of a path on one server.
    ///
    /// @param state the text of a [State], such as `not committed`
    /// @param cause the explanation, which may name other files and programs; empty if the state needs no
    ///     explanation
    /// @param advice the remedy; empty if no action is needed
    public record OnServer(String node, String state, String cause, String advice) {
        public String line() {
            return node + ": " + state + (cause.isEmpty() ? "" : ": " + cause) + "."
                    + (advice.isEmpty() ? "" : " " + advice);
        }
    }

    /// The states of a path. Users' scripts may match the text of each state, so these texts must not change.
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

    /// The answer of one server, before it is compared with the answers of the other servers.
    private record Own(State state, long logIndex, String cause, String advice) {
        private Bytes encode() {
            return Bytes.utf8(String.join("\n", state.name(), Long.toString(logIndex), advice, cause));
        }

        /// Decodes an answer. If a peer with a newer Lockstep version sends an unrecognized state, the state
        /// becomes `UNKNOWN`.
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

    /// Returns the state of a path on each server, sorted by server name.
    ///
    /// @param path any path except the root of the folder
    public List<OnServer> of(RelativePath path) throws IOException, InterruptedException {
        Map<NodeId, Own> answers = new TreeMap<>();
        Own silent = new Own(State.UNKNOWN, 0, "the server does not answer", "See lockstep status.");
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

    /// Corrects the answer of one server by using the answers of all servers. A server that considers itself up
    /// to date may still be missing a change that another server knows about.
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
                    lacking,
                    own.logIndex(),
                    "the change on " + writer.get().value() + " is not committed",
                    own.advice());
        }
        boolean isBehind = all.values().stream().anyMatch(other -> other.logIndex() > own.logIndex());
        return isBehind
                ? new Own(
                        lacking,
                        own.logIndex(),
                        "the servers have not all received the same commits yet",
                        "If this persists, see lockstep status.")
                : own;
    }

    public Bytes answer(Bytes path) throws IOException, InterruptedException {
        return own(RelativePath.of(path)).encode();
    }

    private Own own(RelativePath path) throws IOException, InterruptedException {
        // The log index of a directory does not reveal that this node lacks commits below it.
        boolean mayBeBehind =
                stamp(path).filter(one -> one.kind() == Kind.DIRECTORY).isPresent() && !catchUp();
        PathState found = replica.state(path).join();
        Own own = own(path, found);
        if (mayBeBehind && own.state() == State.THERE) {
            return new Own(State.UNKNOWN, own.logIndex(), "the server may lack recent commits", "See lockstep status.");
        }
        return found.imageAge()
                .filter(_ -> own.state() != State.UNCOMMITTED)
                .map(age -> new Own(
                        own.state(),
                        own.logIndex(),
                        own.cause(),
                        (own.advice() + " The last transaction in this copy is " + Math.max(0, age.toSeconds())
                                        + " s old.")
                                .strip()))
                .orElse(own);
    }

    private boolean catchUp() throws InterruptedException {
        Optional<Long> committed = Futures.tryAwait(node.readIndex().get(), CATCH_UP_MAX);
        return committed.isPresent()
                && Polling.every(Duration.ofMillis(10))
                        .atMost(CATCH_UP_MAX)
                        .until(() -> replica.handledIndex() >= committed.get());
    }

    private Own own(RelativePath path, PathState found) throws IOException {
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
                                "the node has not scanned this path yet",
                                "Run lockstep sync --scan to scan it now.");
            case UNKNOWN -> new Own(State.UNKNOWN, index, cause, "See lockstep status.");
            case NOT_REPLICATED -> new Own(State.UNSUPPORTED, index, cause, "See docs/different.md.");
            case OPEN ->
                new Own(
                        State.UNCOMMITTED,
                        index,
                        cause,
                        "Close the file on that server, or replicate its current content with lockstep sync.");
            case UNCOMMITTED ->
                node.hasMajority().getAsBoolean()
                        ? new Own(State.UNCOMMITTED, index, cause, "")
                        : new Own(
                                State.UNCOMMITTED,
                                index,
                                "a majority of the servers cannot be reached",
                                "Start the other servers, or repair the network; see lockstep status.");
            case BLOCKED -> new Own(State.UNCOMMITTED, index, cause, "Run lockstep status on that server for advice.");
            case UNPLACED -> new Own(State.UNPLACED, index, cause + progress(path), "");
            case UNPLACEABLE ->
                new Own(
                        State.UNPLACED,
                        index,
                        cause,
                        found.openFile().isPresent()
                                ? "Close the file on that server."
                                : "Fix the cause on that server; the node retries automatically.");
        };
    }

    /// Checks whether the path is ignored. An ignore rule is reported only by a server that has the file on disk.
    private Optional<Own> ignored(RelativePath path) throws IOException {
        return stamp(path).isEmpty()
                ? Optional.empty()
                : Optional.of(node.rules().of(path, false))
                        .filter(IgnoreCheck.Ruling::ignored)
                        .map(ruling -> new Own(
                                State.IGNORED,
                                0,
                                "line " + ruling.line() + " of " + IgnoreRules.FILE + " matches the path: "
                                        + ruling.rule(),
                                "Change that line to replicate the path."));
    }

    private String programs(Optional<RelativePath> openFile) {
        if (openFile.isEmpty()) {
            return "";
        }
        try (FileHandle file = folder.openRead(openFile.get())) {
            List<String> programs = file.writingPrograms();
            return programs.isEmpty() ? "" : ", in " + String.join(" and ", programs);
        } catch (IOException unknown) {
            // The program names are optional details, so the report is returned without them.
            return "";
        }
    }

    private String progress(RelativePath path) {
        return node.receiving().get().stream()
                .filter(one -> one.path().equals(Optional.of(path)))
                .map(one -> " (" + Words.bytes(one.receivedBytes()) + " of "
                        + Words.bytes(one.content().sizeBytes()) + " from "
                        + one.source().value() + ")")
                .findFirst()
                .orElse("");
    }

    private Optional<Stamp> stamp(RelativePath path) {
        try {
            return Optional.ofNullable(folder.stat(path));
        } catch (IOException unreadable) {
            // An unreadable path is treated as absent. The scan reports the parent directory that cannot be read.
            return Optional.empty();
        }
    }
}

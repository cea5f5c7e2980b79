package dev.lockstep.interfaces.api;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.history.lock.LockState;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.api.request.ApiCall;
import dev.lockstep.interfaces.api.request.Person;
import dev.lockstep.interfaces.api.request.Role;
import dev.lockstep.interfaces.node.Node;
import dev.lockstep.interfaces.node.checks.FolderAccess;
import dev.lockstep.interfaces.node.status.NodeStatus;
import dev.lockstep.interfaces.overview.ClusterOverview;
import dev.lockstep.interfaces.overview.EventStream;
import dev.lockstep.interfaces.overview.MemberBuild;
import dev.lockstep.interfaces.overview.Trends;
import jakarta.servlet.ServletOutputStream;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Handles the requests for the state of this node and of the cluster.
final class StateResources {
    private static final RelativePath IGNORE_FILE = RelativePath.ROOT.child(Change.Release.RULES_FILE);

    private static final int LOCKS_SHOWN = 100;

    private final Node node;
    private final ClusterOverview overview;
    private final EventStream events;
    private final Trends trends;
    private final FolderRegistry board;
    private final ServedMirrors mirrors;

    StateResources(
            Node node,
            ClusterOverview overview,
            EventStream events,
            Trends trends,
            FolderRegistry board,
            ServedMirrors mirrors) {
        this.node = node;
        this.overview = overview;
        this.events = events;
        this.trends = trends;
        this.board = board;
        this.mirrors = mirrors;
    }

    void health(ApiCall call) throws IOException {
        call.text(HttpServletResponse.SC_OK, "ok\n");
    }

    void ready(ApiCall call) throws IOException {
        if (node.isReady()) {
            call.text(HttpServletResponse.SC_OK, "ready\n");
        } else {
            call.text(
                    HttpServletResponse.SC_SERVICE_UNAVAILABLE,
                    "not ready: the node has no quorum, is catching up, or has not finished its first scan\n");
        }
    }

    void metrics(ApiCall call) throws IOException {
        NodeStatus status = node.status();
        call.text(
                HttpServletResponse.SC_OK,
                MetricsText.of(
                        status,
                        node.members(),
                        node.stageTimes(),
                        node.longestTask(),
                        new MetricsText.Totals(
                                trends.changes(),
                                node.sentBytes(),
                                node.streamFallbacks(),
                                node.lag(),
                                mirrors.count()),
                        node.verification().locks().holders(),
                        board));
    }

    private record Status(
            @JsonUnwrapped NodeStatus own,
            List<MemberBuild> builds,
            List<LockState.Holder> locks,
            Responses.MirrorCount mirrors) {}

    void status(ApiCall call) throws IOException {
        call.json(new Status(
                node.status(),
                node.members().all().stream()
                        .map(member -> overview.build(member.node()))
                        .toList(),
                node.verification().locks().holders().stream()
                        .limit(LOCKS_SHOWN)
                        .toList(),
                mirrors.count()));
    }

    void trends(ApiCall call) throws IOException {
        trends.measured(node.sentBytes(), node.lag(), node.historyBytes());
        call.json(trends.day());
    }

    void room(ApiCall call) throws IOException {
        call.json(new Responses.StateParts(node.stateUse()));
    }

    void cluster(ApiCall call) throws IOException {
        call.json(call.clearance().isGuest() ? overview.viewWithoutReasons() : overview.view());
    }

    /// Streams server-sent events. Returns when the client disconnects or is too slow, or when the node stops.
    void events(ApiCall call) throws IOException, InterruptedException {
        String last = Objects.toString(call.request().getHeader("Last-Event-ID"), "");
        try (EventStream.Subscription subscription = events.subscribe(
                ApiCall.isNumber(last) ? OptionalLong.of(Long.parseLong(last)) : OptionalLong.empty())) {
            if (subscription == null) {
                call.error(
                        HttpServletResponse.SC_SERVICE_UNAVAILABLE,
                        "too many clients are subscribed to events; try again later");
            } else if (call.beginStream("text/event-stream;charset=utf-8")) {
                for (EventStream.Message next = subscription.next();
                        next != null && !call.clearance().isRevoked();
                        next = subscription.next()) {
                    send(next, call);
                }
            }
        }
    }

    private static void send(EventStream.Message message, ApiCall call) throws IOException {
        Supplier<Object> data = call.clearance().isGuest() ? message.forGuests() : message::data;
        if (data != null) {
            ServletOutputStream out = call.response().getOutputStream();
            out.print("id: " + message.id() + "\nevent: " + message.event() + "\ndata: ");
            call.line(data.get());
            out.write('\n');
            out.flush();
        }
    }

    void members(ApiCall call) throws IOException {
        List<Responses.ListedMember> members = Stream.concat(
                        node.members().list().stream().map(member -> listed(member, true)),
                        node.members().learners().stream().map(member -> listed(member, false)))
                .toList();
        call.json(new Responses.Roster(members, node.hasJoined()));
    }

    private Responses.ListedMember listed(Member member, boolean votes) {
        MemberBuild build = overview.build(member.node());
        return new Responses.ListedMember(
                member.node().value(),
                member.store().value(),
                member.address().toString(),
                votes,
                node.members().witness().equals(Optional.of(member.node())),
                node.members().isReader(member.node()),
                build.version(),
                build.commit());
    }

    /// The response of `/v1/me`, which describes the caller.
    ///
    /// @param role the caller's role, or `guest` for a local user who is limited by the file permissions
    /// @param mayAdd whether the caller may create files in the requested directory
    /// @param readOnly the reason why files cannot be changed through this node, or null if they can be changed
    private record Me(
            String name,
            String role,
            boolean mayAdd,
            @Nullable String readOnly) {}

    void me(ApiCall call) throws IOException {
        Person person = call.person();
        boolean mayAdd = call.clearance().isGuest() ? call.clearance().mayAdd(call.path()) : person.may(Role.WRITE);
        call.json(new Me(
                person.name(),
                Objects.toString(person.role(), "guest"),
                mayAdd && node.refusal().isEmpty(),
                node.refusal().orElse(null)));
    }

    void tree(ApiCall call) throws IOException, InterruptedException {
        call.json(node.verification().folders().here());
    }

    void trace(ApiCall call) throws IOException, InterruptedException {
        call.json(new Responses.Stages(node.verification().trace().of(call.path())));
    }

    void path(ApiCall call) throws IOException, InterruptedException {
        RelativePath path = call.path();
        if (path.isRoot()) {
            call.error(
                    HttpServletResponse.SC_BAD_REQUEST,
                    "the path is missing; specify a file or directory in the folder");
            return;
        }
        call.json(new Responses.OnServers(
                path.toString(), node.verification().paths().of(path)));
    }

    void ignored(ApiCall call) throws IOException {
        if (call.clearance().isGuest()
                && node.folderAccess().entry(IGNORE_FILE).isPresent()
                && !call.clearance().mayRead(IGNORE_FILE)) {
            call.error(
                    HttpServletResponse.SC_FORBIDDEN,
                    "you may not read " + IGNORE_FILE + "; " + FolderAccess.ADMINISTRATORS);
            return;
        }
        call.json(node.ignoreCheck().of(call.path(), call.parameters("type").contains("directory")));
    }
}

package dev.lockstep.interfaces.cli.health;

import dev.lockstep.base.model.Build;
import dev.lockstep.base.text.Words;
import dev.lockstep.history.verify.PathProblem;
import dev.lockstep.history.verify.SelfCheck;
import dev.lockstep.interfaces.cli.client.Moment;
import dev.lockstep.interfaces.cli.text.Screen;
import dev.lockstep.interfaces.cli.text.ShellWord;
import dev.lockstep.interfaces.cli.text.Table;
import dev.lockstep.interfaces.node.status.Finding.Advice;
import dev.lockstep.interfaces.node.status.LoosePlace;
import dev.lockstep.interfaces.node.status.NodeStatus;
import dev.lockstep.interfaces.node.status.UndoneStatus;
import dev.lockstep.interfaces.overview.ClusterHistory;
import dev.lockstep.interfaces.overview.ClusterView;
import dev.lockstep.interfaces.overview.LargeTransfer;
import dev.lockstep.interfaces.overview.Verdict;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/// Formats the output of `lockstep status`: a summary of the cluster's health with advice, a table of the
/// members, and the files that have problems.
final class StatusText {
    private static final int PATHS_SHOWN = 10;
    private static final List<String> HEAD = List.of("NODE", "ROLE", "PLACED", "STATE");
    private static final List<String> WIDE_HEAD =
            List.of("NODE", "ROLE", "STATE", "PLACED", "BEHIND", "PENDING", "TO PLACE", "ENTRIES", "ADDRESS");
    private static final Set<String> NUMBERS = Set.of("PLACED", "BEHIND", "PENDING", "TO PLACE", "ENTRIES");
    /// The width at which text is wrapped, which is the usual width of a terminal.
    private static final int COLUMNS = 80;

    private StatusText() {}

    /// @param statuses the status of each node that was queried directly, by node id
    static String of(ClusterView cluster, Map<String, NodeStatus> statuses) {
        return of(cluster, statuses, HEAD);
    }

    /// Formats the output of `status --wide`. For compatibility with scripts, this table keeps the columns of
    /// Lockstep 1.0 in their original order.
    static String wide(ClusterView cluster, Map<String, NodeStatus> statuses) {
        return of(cluster, statuses, WIDE_HEAD);
    }

    private static String of(ClusterView cluster, Map<String, NodeStatus> statuses, List<String> head) {
        StringBuilder text = new StringBuilder();
        appendVerdict(text, cluster.verdict());
        text.append('\n');
        List<List<String>> rows = new ArrayList<>(List.of(head));
        cluster.nodes()
                .forEach(node ->
                        rows.add(head.stream().map(column -> cell(node, column)).toList()));
        appendTable(text, rows);
        appendHistory(text, cluster.history());
        appendBuilds(text, cluster.nodes());
        cluster.transfers().forEach(transfer -> appendTransfer(text, transfer));
        statuses.forEach((node, status) -> appendFaults(text, node, status));
        return text.toString();
    }

    private static void appendVerdict(StringBuilder text, Verdict verdict) {
        String when = verdict.when() == null ? "" : " " + verdict.when();
        StringBuilder title = new StringBuilder();
        append(title, "", verdict.title() + when);
        text.append(Screen.OUT.paint(
                        Screen.Colour.ofTone(verdict.tone()), title.toString().stripTrailing()))
                .append('\n');
        append(text, "", verdict.text());
        int number = 0;
        for (Advice step : verdict.steps()) {
            append(text, "  " + ++number + ". ", step.text());
            if (step.command() != null) {
                text.append("       ").append(step.command()).append('\n');
            }
        }
        if (verdict.warning() != null) {
            append(text, "", verdict.warning());
        }
        verdict.also().forEach(line -> append(text, "", line));
    }

    private static String cell(ClusterView.Row node, String column) {
        Object value = switch (column) {
            case "NODE" -> node.node();
            case "ROLE" -> node.reader() ? "reader" : node.role();
            case "STATE" -> node.why() + (node.note() == null ? "" : " (" + node.note() + ")");
            case "PLACED" -> node.placed();
            case "BEHIND" -> node.behind();
            case "PENDING" -> node.pending();
            case "TO PLACE" -> node.toPlace();
            case "ENTRIES" -> node.entries();
            case "ADDRESS" -> node.address();
            default -> throw new IllegalArgumentException(column);
        };
        return Objects.toString(value, "-");
    }

    /// Appends a table with aligned columns. In the default table, the last column is word-wrapped.
    private static void appendTable(StringBuilder text, List<List<String>> rows) {
        List<String> head = rows.getFirst();
        for (List<String> row : rows) {
            StringBuilder before = new StringBuilder();
            for (int i = 0; i < head.size() - 1; i++) {
                int column = i;
                int width = rows.stream()
                        .mapToInt(each -> each.get(column).length())
                        .max()
                        .orElse(0);
                before.append(String.format((NUMBERS.contains(head.get(i)) ? "%" : "%-") + width + "s  ", row.get(i)));
            }
            if (head.equals(HEAD)) {
                append(text, before.toString(), row.getLast());
            } else {
                text.append(before).append(row.getLast()).append('\n');
            }
        }
    }

    /// Appends word-wrapped text. Continuation lines are aligned with the first word of the text.
    ///
    /// @param before the prefix of the first line
    private static void append(StringBuilder text, String before, String words) {
        StringBuilder line = new StringBuilder(before);
        for (String word : words.split(" ")) {
            if (line.length() > before.length() && line.length() + word.length() > COLUMNS) {
                text.append(line.toString().stripTrailing()).append('\n');
                line = new StringBuilder(" ".repeat(before.length()));
            }
            line.append(word).append(' ');
        }
        text.append(line.toString().stripTrailing()).append('\n');
    }

    private static void appendHistory(StringBuilder text, ClusterHistory history) {
        if (history.completeSince() > 0) {
            text.append('\n');
            append(
                    text,
                    "",
                    "The whole folder can be rewound to any time since "
                            + Moment.local(Instant.ofEpochMilli(history.completeSince()))
                            + ".");
        }
        if (history.deletedSince() / 1000 < history.completeSince() / 1000) {
            append(
                    text,
                    "",
                    "Files can be restored if they were deleted or overwritten after "
                            + Moment.local(Instant.ofEpochMilli(history.deletedSince())) + ".");
        }
        history.warnings().forEach(warning -> append(text, "", warning));
    }

    private static void appendTransfer(StringBuilder text, LargeTransfer transfer) {
        long bytes = transfer.bytes();
        String file = Objects.toString(transfer.path(), "a file");
        for (LargeTransfer.Share share : transfer.to()) {
            String progress = "%s from %s, %d %% of %s"
                    .formatted(file, transfer.from(), 100 * share.bytes() / Math.max(1, bytes), Words.bytes(bytes));
            if (share.secondsLeft() != null && share.bytesPerSecond() != null) {
                long seconds = share.secondsLeft();
                progress += " at " + Table.rate(share.bytesPerSecond()) + ", "
                        + (seconds < 120 ? seconds + " s" : seconds / 60 + " min") + " left";
            }
            line(text, share.node(), "receives", progress);
        }
    }

    /// Appends the version that each member runs, but only if the versions differ.
    private static void appendBuilds(StringBuilder text, List<ClusterView.Row> nodes) {
        Map<String, List<String>> runners = new LinkedHashMap<>();
        for (ClusterView.Row node : nodes) {
            if (node.version() != null) {
                String build = Build.text(node.version(), Objects.toString(node.commit(), ""));
                runners.computeIfAbsent(build, _ -> new ArrayList<>()).add(node.node());
            }
        }
        if (runners.size() > 1) {
            List<String> parts = new ArrayList<>();
            runners.forEach((build, names) -> parts.add(build + " on " + String.join(", ", names)));
            text.append("Builds differ: ").append(String.join("; ", parts)).append('\n');
        }
    }

    private static void appendFaults(StringBuilder text, String node, NodeStatus status) {
        for (LoosePlace place : status.loosePlaces()) {
            line(text, node, "loose place", describe(place));
        }
        if (status.noLeases() != null) {
            line(text, node, "warning", status.noLeases());
        }
        if (!status.watch().equals("ok")) {
            line(text, node, "watch degraded", Objects.toString(status.watchReason(), ""));
        }
        if (status.deletionsHalted() != null) {
            line(text, node, "deletions halted", status.deletionsHalted());
        }
        appendLines(text, node, "pending", pending(status), status.pending());
        problems(text, node, "cannot be placed", status.unplaceable());
        problems(text, node, "waits for room", status.noRoom());
        problems(text, node, "cannot be read", status.unreadable());
        problems(text, node, "not committed", status.hasQuorum() ? status.changing() : List.of());
        problems(text, node, "not copied", status.databases().uncopied());
        problems(text, node, "not supported", status.unsupported());
        problems(text, node, "warning", status.databases().warnings());
        problems(text, node, "warning", status.droppedBits());
        String owners = status.ownersUnset();
        if (!owners.isEmpty()) {
            line(text, node, "owner", owners + " (docs/owner.md)");
        }
        appendUndone(text, node, status.undone());
        appendCheck(text, node, status.selfCheck());
    }

    static String describe(LoosePlace place) {
        return place.directory() + " is not replicated: " + place.reason() + "; to fix it, run: sudo lockstep place "
                + ShellWord.of(place.directory());
    }

    private static void appendUndone(StringBuilder text, String node, UndoneStatus undone) {
        if (undone.changes() > 0) {
            line(text, node, "undone", undone.changesText());
        }
        if (undone.files() > 0) {
            line(text, node, "undone", undone.copiesText());
        }
        if (undone.unsent() > 0) {
            String versions = Words.plainCount(undone.unsent(), "version is", "versions are");
            line(text, node, "undone", versions + " not in the history yet");
        }
        if (undone.isLarge()) {
            line(text, node, "undone", "WARNING: the copies of reverted files use a lot of disk space");
        }
    }

    /// Returns one line for each path with an uncommitted local change. Paths with a known reason for the delay
    /// come first.
    private static List<String> pending(NodeStatus status) {
        Map<String, String> lines = new LinkedHashMap<>();
        status.waiting().forEach(one -> lines.put(one.path(), one.path() + " " + one.reason()));
        status.pendingPaths().forEach(path -> lines.putIfAbsent(path, path));
        return List.copyOf(lines.values());
    }

    /// Appends the result of the node's background integrity check. Appends nothing if the check has found no
    /// damage.
    private static void appendCheck(StringBuilder text, String node, SelfCheck.State check) {
        long repaired = check.repaired();
        int left = check.differences().size();
        if (repaired == 0 && left == 0) {
            return;
        }
        String result = repaired == 0 ? "" : " has repaired " + repaired + (repaired == 1 ? " file" : " files");
        append(text, "", node + result + (left == 0 ? "." : (repaired == 0 ? " has " : "; ") + left + " still wrong:"));
        appendLines(text, node, "wrong", check.differences(), left);
    }

    private static void problems(StringBuilder text, String node, String what, List<PathProblem> problems) {
        List<String> lines = problems.stream()
                .map(problem -> problem.path() + ": " + problem.reason())
                .toList();
        appendLines(text, node, what, lines, lines.size());
    }

    private static void appendLines(StringBuilder text, String node, String what, List<String> lines, int count) {
        lines.stream().limit(PATHS_SHOWN).forEach(line -> line(text, node, what, line));
        int shown = Math.min(PATHS_SHOWN, lines.size());
        if (count > shown) {
            line(text, node, what, (shown == 0 ? "" : "and ") + (count - shown) + (shown == 0 ? " changes" : " more"));
        }
    }

    private static void line(StringBuilder text, String node, String what, String value) {
        text.append(node).append(' ').append(what).append(": ").append(value).append('\n');
    }
}

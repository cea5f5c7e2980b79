package dev.lockstep.cli;

import dev.lockstep.model.Build;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/// Formats the state of the cluster: the verdict and the recommended steps, a table of the members, and entries
/// with problems.
final class StatusText {
    private static final int PATHS_SHOWN = 10;
    private static final List<String> HEAD = List.of("NODE", "ROLE", "PLACED", "STATE");
    private static final List<String> WIDE_HEAD =
            List.of("NODE", "ROLE", "STATE", "PLACED", "BEHIND", "PENDING", "TO PLACE", "ENTRIES", "ADDRESS");
    private static final Set<String> NUMBERS = Set.of("PLACED", "BEHIND", "PENDING", "TO PLACE", "ENTRIES");
    /// The usual width of a terminal.
    private static final int COLUMNS = 80;

    private StatusText() {}

    /// @param cluster  response of the API
    /// @param statuses of the nodes that were asked directly, by node id
    static String of(JsonNode cluster, Map<String, JsonNode> statuses) {
        return of(cluster, statuses, HEAD);
    }

    /// With the columns of the first release, in their order.
    static String wide(JsonNode cluster, Map<String, JsonNode> statuses) {
        return of(cluster, statuses, WIDE_HEAD);
    }

    private static String of(JsonNode cluster, Map<String, JsonNode> statuses, List<String> head) {
        StringBuilder text = new StringBuilder();
        appendVerdict(text, cluster.path("verdict"));
        text.append('\n');
        List<List<String>> rows = new ArrayList<>(List.of(head));
        cluster.path("nodes")
                .forEach(node ->
                        rows.add(head.stream().map(column -> cell(node, column)).toList()));
        appendTable(text, rows);
        appendBuilds(text, cluster.path("nodes"));
        cluster.path("transfers").forEach(transfer -> appendTransfer(text, transfer));
        statuses.forEach((node, status) -> appendTroubles(text, node, status));
        return text.toString();
    }

    private static void appendVerdict(StringBuilder text, JsonNode verdict) {
        String when =
                verdict.path("when").isNull() ? "" : " " + verdict.path("when").asString();
        StringBuilder title = new StringBuilder();
        append(title, "", verdict.path("title").asString() + when);
        text.append(Screen.OUT.paint(
                        Screen.Colour.ofTone(verdict.path("tone").asString()),
                        title.toString().stripTrailing()))
                .append('\n');
        append(text, "", verdict.path("text").asString());
        int number = 0;
        for (JsonNode step : verdict.path("steps")) {
            append(text, "  " + ++number + ". ", step.path("text").asString());
            if (!step.path("command").isNull()) {
                text.append("       ").append(step.path("command").asString()).append('\n');
            }
        }
        if (!verdict.path("warning").isNull()) {
            append(text, "", verdict.path("warning").asString());
        }
        verdict.path("also").forEach(line -> append(text, "", line.asString()));
    }

    private static String cell(JsonNode node, String column) {
        return switch (column) {
            case "ROLE" -> node.path("reader").asBoolean(false) ? "reader" : text(node, "role");
            case "STATE" -> text(node, "why") + (node.path("note").isNull() ? "" : " (" + text(node, "note") + ")");
            case "TO PLACE" -> text(node, "toPlace");
            default -> text(node, column.toLowerCase(Locale.ROOT));
        };
    }

    private static String text(JsonNode node, String field) {
        return node.path(field).isNull() ? "-" : node.path(field).asString();
    }

    /// Wraps the last column.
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

    /// Wraps a text between words. Continuation lines are aligned with its first word.
    ///
    /// @param before prefix of the first line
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

    private static void appendTransfer(StringBuilder text, JsonNode transfer) {
        long bytes = transfer.path("bytes").asLong();
        String file = transfer.path("path").isString() ? text(transfer, "path") : "a file";
        for (JsonNode share : transfer.path("to")) {
            String progress = "%s from %s, %d %% of %s"
                    .formatted(
                            file,
                            text(transfer, "from"),
                            100 * share.path("bytes").asLong() / Math.max(1, bytes),
                            Table.size(bytes));
            if (share.path("secondsLeft").isNumber()) {
                long seconds = share.path("secondsLeft").asLong();
                progress += " at " + Table.rate(share.path("bytesPerSecond").asLong()) + ", "
                        + (seconds < 120 ? seconds + " s" : seconds / 60 + " min") + " left";
            }
            line(text, text(share, "node"), "receives", progress);
        }
    }

    /// Only while the members run different builds.
    private static void appendBuilds(StringBuilder text, JsonNode nodes) {
        Map<String, List<String>> runners = new LinkedHashMap<>();
        for (JsonNode node : nodes) {
            if (node.path("version").isString()) {
                String commit = node.path("commit").isString() ? text(node, "commit") : "";
                runners.computeIfAbsent(Build.text(text(node, "version"), commit), _ -> new ArrayList<>())
                        .add(text(node, "node"));
            }
        }
        if (runners.size() > 1) {
            List<String> parts = new ArrayList<>();
            runners.forEach((build, names) -> parts.add(build + " on " + String.join(", ", names)));
            text.append("Builds differ: ").append(String.join("; ", parts)).append('\n');
        }
    }

    private static void appendTroubles(StringBuilder text, String node, JsonNode status) {
        for (JsonNode place : status.path("loosePlaces")) {
            line(text, node, "loose place", StatusCheck.looseness(place) + "; mend it: " + StatusCheck.mending(place));
        }
        if (status.path("noLeases").isString()) {
            line(text, node, "warning", status.path("noLeases").asString());
        }
        if (!status.path("watch").asString().equals("ok")) {
            line(text, node, "watch degraded", status.path("watchReason").asString());
        }
        if (!status.path("deletionsHalted").isNull()) {
            line(text, node, "deletions halted", status.path("deletionsHalted").asString());
        }
        List<String> pending = new ArrayList<>();
        status.path("pendingPaths").forEach(path -> pending.add(path.asString()));
        appendLines(text, node, "pending", pending, status.path("pending").asInt());
        problems(text, node, "cannot be placed", status.path("unplaceable"));
        problems(text, node, "waits for room", status.path("noRoom"));
        problems(text, node, "cannot be read", status.path("unreadable"));
        problems(text, node, "not supported", status.path("unsupported"));
        String owners = status.path("ownersUnset").asString();
        if (!owners.isEmpty()) {
            line(text, node, "owner", owners + " (docs/owner.md)");
        }
        new UndoneText(status.path("undone")).lines().forEach(one -> line(text, node, "undone", one));
        appendCheck(text, node, status.path("selfCheck"));
    }

    /// Only if the node has found damage: most never do.
    private static void appendCheck(StringBuilder text, String node, JsonNode check) {
        long repaired = check.path("repaired").asLong();
        int left = check.path("differences").size();
        if (repaired == 0 && left == 0) {
            return;
        }
        String result = repaired == 0 ? "" : " has repaired " + repaired + (repaired == 1 ? " file" : " files");
        append(text, "", node + result + (left == 0 ? "." : (repaired == 0 ? " has " : "; ") + left + " still wrong:"));
        List<String> differences = new ArrayList<>();
        check.path("differences").forEach(one -> differences.add(one.asString()));
        appendLines(text, node, "wrong", differences, left);
    }

    private static void problems(StringBuilder text, String node, String what, JsonNode problems) {
        List<String> lines = new ArrayList<>();
        for (JsonNode problem : problems) {
            lines.add(problem.path("path").asString() + ": "
                    + problem.path("reason").asString());
        }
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

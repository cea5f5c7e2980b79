package dev.lockstep.interfaces.cli.health;

import dev.lockstep.base.text.Words;
import dev.lockstep.interfaces.cli.text.Screen;
import dev.lockstep.interfaces.node.status.Finding;
import dev.lockstep.interfaces.node.status.FindingCode;
import dev.lockstep.interfaces.node.status.Severity;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/// Collects the findings of `lockstep doctor` in order, and formats them as text or JSON.
final class Findings {
    /// These count as problems of this server although their subject is the cluster.
    private static final List<FindingCode> SHARED = List.of(
            FindingCode.NO_QUORUM, FindingCode.NO_LEADER, FindingCode.INCOMPATIBLE_VERSION, FindingCode.OTHER_CLUSTER);

    private final List<Noted> lines = new ArrayList<>();
    private final String asRoot;
    private @Nullable String folder;
    private final Set<String> fromNode = new HashSet<>();
    private boolean needsAttention;

    /// @param level `ok`, `warning`, `unseen` (could not be checked) or `problem`
    /// @param folder the folder that the finding is about; null if the server has only one folder
    private record Noted(
            String level,
            @Nullable String code,
            String fact,
            @Nullable String remedy,
            @Nullable String folder) {
        private String text() {
            String word = switch (level) {
                case "ok" -> Screen.OUT.paint(Screen.Colour.GREEN, "ok       ");
                case "warning" -> Screen.OUT.paint(Screen.Colour.YELLOW, "warning  ");
                case "problem" -> Screen.OUT.paint(Screen.Colour.RED, "PROBLEM  ");
                default -> "?        ";
            };
            String advice = remedy == null ? "" : "\n" + (code == null ? "" : "[" + code + "] ") + remedy;
            return word + fact + advice.replace("\n", "\n         -> ");
        }
    }

    /// @param asRoot the `sudo` command that is suggested when a check fails for lack of permissions
    Findings(String asRoot) {
        this.asRoot = asRoot;
    }

    /// Starts the section for a folder. All findings that are added afterwards belong to that folder.
    void begin(Path next) {
        folder = next.toString();
        fromNode.clear();
    }

    void good(String fact) {
        lines.add(new Noted("ok", null, fact, null, folder));
    }

    /// Records what the node has found. Only what stops the replication of this server's files is a `problem`.
    void add(Finding one, boolean isOwn, List<String> advice) {
        boolean isLocal = isOwn
                ? !one.is(FindingCode.WATCH_DEGRADED) && !one.is(FindingCode.HOOK_FAILING)
                : SHARED.stream().anyMatch(one::is);
        lines.add(new Noted(
                isLocal && one.needsAction() ? "problem" : "warning",
                one.code(),
                one.title(),
                String.join("\n", advice),
                folder));
        needsAttention |= one.needsAction() || one.is(FindingCode.MEMBER_DOWN);
        if (isOwn) {
            fromNode.add(one.code());
        }
    }

    /// Records what this command has found, unless the node has reported the same.
    void add(FindingCode code, String fact, String remedy) {
        if (!fromNode.contains(code.text())) {
            lines.add(new Noted(
                    code.severity == Severity.NOTICE ? "warning" : "problem", code.text(), fact, remedy, folder));
        }
    }

    /// Records a check that could not be made because this user lacks the permissions.
    void unseen(String fact) {
        lines.add(new Noted("unseen", null, fact, asRoot, folder));
    }

    private long count(String level) {
        return lines.stream().filter(line -> line.level().equals(level)).count();
    }

    boolean hasProblems() {
        return count("problem") > 0;
    }

    String json() {
        return JsonMapper.shared().writeValueAsString(Map.of("findings", lines)) + "\n";
    }

    @Override
    public String toString() {
        String otherwise = needsAttention ? "the cluster needs attention; see the warnings" : "no problem found";
        String sum = hasProblems() ? Words.count(count("problem"), "problem") : otherwise;
        StringBuilder text = new StringBuilder();
        String last = null;
        for (Noted line : lines) {
            if (!Objects.equals(last, line.folder())) {
                text.append(last == null ? "" : "\n").append(line.folder()).append(":\n");
                last = line.folder();
            }
            text.append(line.text()).append('\n');
        }
        return text + sum + (count("unseen") > 0 ? ", but not everything could be checked" : "") + "\n";
    }
}

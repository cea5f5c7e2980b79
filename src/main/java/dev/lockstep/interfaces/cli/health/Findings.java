package dev.lockstep.interfaces.cli.health;

import dev.lockstep.interfaces.cli.text.Screen;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/// Collects the findings of `lockstep doctor` in order, and formats them as text or JSON.
final class Findings {
    private final List<Noted> lines = new ArrayList<>();
    private final String asRoot;
    private @Nullable String folder;
    private int problems;
    private boolean isPartial;

    /// @param level `ok`, `warning`, `unseen` (could not be checked) or `problem`
    /// @param folder the folder that the finding is about; null if the server has only one folder
    private record Noted(
            String level,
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
            return word + fact + (remedy == null ? "" : "\n         -> " + remedy);
        }
    }

    /// @param asRoot the `sudo` command that is suggested when a check fails for lack of permissions
    Findings(String asRoot) {
        this.asRoot = asRoot;
    }

    /// Starts the section for a folder. All findings that are added afterwards belong to that folder.
    void begin(Path next) {
        folder = next.toString();
    }

    void good(String fact) {
        lines.add(new Noted("ok", fact, null, folder));
    }

    /// Records a condition that is suspicious but may be intentional.
    void warning(String fact, String cure) {
        lines.add(new Noted("warning", fact, cure, folder));
    }

    /// Records a check that could not be made because this user lacks the permissions.
    void unseen(String fact) {
        isPartial = true;
        lines.add(new Noted("unseen", fact, asRoot, folder));
    }

    void problem(String fact, String cure) {
        problems++;
        lines.add(new Noted("problem", fact, cure, folder));
    }

    boolean hasProblems() {
        return problems > 0;
    }

    String json() {
        return JsonMapper.shared().writeValueAsString(Map.of("findings", lines)) + "\n";
    }

    /// Returns the human-readable report.
    @Override
    public String toString() {
        String sum = problems == 0 ? "no problem found" : problems == 1 ? "1 problem" : problems + " problems";
        StringBuilder text = new StringBuilder();
        String last = null;
        for (Noted line : lines) {
            if (!Objects.equals(last, line.folder())) {
                text.append(last == null ? "" : "\n").append(line.folder()).append(":\n");
                last = line.folder();
            }
            text.append(line.text()).append('\n');
        }
        return text + sum + (isPartial ? ", but not everything could be checked" : "") + "\n";
    }
}

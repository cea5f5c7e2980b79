package dev.lockstep.interfaces.cli.health;

import dev.lockstep.interfaces.cli.text.Screen;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/// The findings of `lockstep doctor`, in order.
final class Findings {
    private final List<Noted> lines = new ArrayList<>();
    private final String asRoot;
    private @Nullable String folder;
    private int problems;
    private boolean isPartial;

    /// @param level `ok`, `warning`, `unseen` or `problem`
    /// @param folder null unless the server has several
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

    /// @param asRoot the command that can check everything
    Findings(String asRoot) {
        this.asRoot = asRoot;
    }

    /// The next findings are about this folder.
    void begin(Path next) {
        folder = next.toString();
    }

    void good(String fact) {
        lines.add(new Noted("ok", fact, null, folder));
    }

    /// A finding that may be intended.
    void warning(String fact, String cure) {
        lines.add(new Noted("warning", fact, cure, folder));
    }

    /// A check that this user has no permission for.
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

    /// The report for the user.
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

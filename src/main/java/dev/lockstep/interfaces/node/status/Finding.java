package dev.lockstep.interfaces.node.status;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// One observation about the cluster, as the API returns it. The code and the severity are texts, because a newer node
/// may know more of them.
///
/// @param subject the name of a member, or `cluster`
public record Finding(String code, String severity, String subject, String title, String text, List<Advice> steps) {
    /// One recommended step, with the shell command or the dashboard page that performs it.
    public record Advice(
            String text, @Nullable String command, @Nullable String page) {
        public static Advice of(String text) {
            return new Advice(text, null, null);
        }
    }

    public boolean is(FindingCode type) {
        return code.equals(type.text());
    }

    public boolean needsAction() {
        return severity.equals(Severity.NOW.text()) || severity.equals(Severity.LATER.text());
    }

    /// Identifies the finding while its figures change.
    public String key() {
        return code + " " + subject;
    }

    /// Returns the explanation and the steps, with one line for each.
    public List<String> advice() {
        return Stream.concat(
                        Stream.of(text),
                        steps.stream().map(step -> step.text() + (step.command() == null ? "" : " " + step.command())))
                .toList();
    }
}

package dev.lockstep.interfaces.overview;

import dev.lockstep.interfaces.node.status.Finding;
import dev.lockstep.interfaces.node.status.Finding.Advice;
import dev.lockstep.interfaces.node.status.FindingCode;
import dev.lockstep.interfaces.node.status.Severity;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A [Finding] that is being built, with the further details that the [Verdict] and the table of members show.
final class FindingDraft {
    final FindingCode code;
    final String title;
    final String text;
    final List<Advice> steps = new ArrayList<>();
    Severity severity;
    String kind;

    @Nullable
    MemberCondition condition;

    @Nullable
    String when;

    @Nullable
    String node;

    @Nullable
    Long since;

    @Nullable
    String warning;

    @Nullable
    Long done;

    @Nullable
    Long total;

    FindingDraft(FindingCode code, String title, String text) {
        this.code = code;
        this.kind = code.kind;
        this.severity = code.severity;
        this.title = title;
        this.text = text;
    }

    FindingDraft advise(String step) {
        return advise(step, null);
    }

    FindingDraft advise(String step, @Nullable String command) {
        steps.add(new Advice(step, command, null));
        return this;
    }

    /// Sets what the table of members shows.
    FindingDraft label(String why, @Nullable String note) {
        condition = new MemberCondition(Severity.LATER, why, note);
        return this;
    }

    Finding finding() {
        return new Finding(
                code.text(), severity.text(), node == null ? "cluster" : node, title, text, List.copyOf(steps));
    }

    Verdict verdict(List<String> also) {
        String usual = severity == Severity.NOW
                ? "Act now."
                : severity == Severity.LATER ? "This can wait until morning." : null;
        return new Verdict(
                code.text(),
                kind,
                severity.text(),
                node,
                since,
                title,
                when == null ? usual : when,
                text,
                steps,
                warning,
                done,
                total,
                also);
    }
}

package dev.lockstep.interfaces.overview;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// One observation about the cluster, such as a full disk. The most urgent finding becomes the [Verdict].
final class Finding {
    static final String CAN_WAIT = "This can wait until morning.";

    final Severity tone;
    final String title;
    final List<Verdict.Advice> steps = new ArrayList<>();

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

    private final String kind;
    private final String text;

    Finding(String kind, Severity tone, String title, String text) {
        this.kind = kind;
        this.tone = tone;
        this.title = title;
        this.text = text;
        this.when = tone == Severity.LATER ? CAN_WAIT : null;
    }

    Finding advise(String step) {
        return advise(step, null);
    }

    Finding advise(String step, @Nullable String command) {
        steps.add(new Verdict.Advice(step, command, null));
        return this;
    }

    Verdict verdict(List<String> also) {
        return new Verdict(kind, tone.text(), node, since, title, when, text, steps, warning, done, total, also);
    }
}

package dev.lockstep.interfaces.cli.health;

import dev.lockstep.cluster.members.survey.LineTrial;
import dev.lockstep.interfaces.cli.text.Table;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/// Turns the measurements of the lines into findings of `lockstep doctor`.
final class LineCheck {
    private LineCheck() {}

    /// A member that does not answer at all is reported by the cluster's status.
    static void run(List<LineTrial> lines, Findings findings) {
        for (LineTrial line : lines) {
            String name = "the line to " + line.node();
            switch (line.passes()) {
                case "small" ->
                    findings.problem(
                            name + " carries small packets and loses large ones",
                            "lower the MTU of the tunnel or the interface on the way: ip link set dev NAME mtu 1280");
                case "all" -> findings.good(name + ": " + figures(line));
                default -> {}
            }
        }
    }

    private static String figures(LineTrial line) {
        String roundTrip = String.format(
                Locale.ROOT, "%.1f ms round trip", Objects.requireNonNullElse(line.roundTripMicros(), 0L) / 1000.0);
        return line.sendRate() == null || line.receiveRate() == null
                ? roundTrip
                : roundTrip + ", at least " + Table.rate(line.sendRate()) + " out and " + Table.rate(line.receiveRate())
                        + " in";
    }
}

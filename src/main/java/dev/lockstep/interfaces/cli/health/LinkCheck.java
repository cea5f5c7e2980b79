package dev.lockstep.interfaces.cli.health;

import dev.lockstep.cluster.members.survey.LinkMeasurement;
import dev.lockstep.interfaces.cli.text.Table;
import dev.lockstep.interfaces.node.status.FindingCode;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/// Turns the measurements of the network links to other members into findings of `lockstep doctor`.
final class LinkCheck {
    private LinkCheck() {}

    /// Reports the result for each link. A member that does not respond at all is skipped, because
    /// `lockstep doctor` already reports unreachable members separately.
    static void run(List<LinkMeasurement> lines, Findings findings) {
        for (LinkMeasurement line : lines) {
            String name = "the link to " + line.node();
            switch (line.passes()) {
                case "small" ->
                    findings.add(
                            FindingCode.LINK_DROPS_PACKETS,
                            name + " delivers small packets but drops large packets",
                            "lower the MTU of the tunnel or interface that the link uses: ip link set dev"
                                    + " NAME mtu 1280");
                case "all" -> findings.good(name + ": " + figures(line));
                default -> {}
            }
        }
    }

    private static String figures(LinkMeasurement line) {
        String roundTrip = String.format(
                Locale.ROOT, "%.1f ms round trip", Objects.requireNonNullElse(line.roundTripMicros(), 0L) / 1000.0);
        return line.sendRate() == null || line.receiveRate() == null
                ? roundTrip
                : roundTrip + ", at least " + Table.rate(line.sendRate()) + " out and " + Table.rate(line.receiveRate())
                        + " in";
    }
}

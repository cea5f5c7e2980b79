package dev.lockstep.cli;

import java.util.Locale;
import tools.jackson.databind.JsonNode;
/// Turns the measurements of the lines into findings of `lockstep doctor`.

final class LineCheck {
    private LineCheck() {}

    /// A member that does not answer at all is reported by the cluster's status.
    static void run(JsonNode lines, Findings findings) {
        for (JsonNode line : lines) {
            String name = "the line to " + line.path("node").asString();
            switch (line.path("passes").asString()) {
                case "small" ->
                    findings.problem(
                            name + " carries small packets and loses large ones",
                            "lower the MTU of the tunnel or the interface on the way: ip link set dev NAME mtu 1280");
                case "all" -> findings.good(name + ": " + figures(line));
                default -> {}
            }
        }
    }

    private static String figures(JsonNode line) {
        String roundTrip = String.format(
                Locale.ROOT, "%.1f ms round trip", line.path("roundTripMicros").asLong() / 1000.0);
        return line.path("sendRate").isNull()
                ? roundTrip
                : roundTrip + ", at least " + Table.rate(line.path("sendRate").asLong()) + " out and "
                        + Table.rate(line.path("receiveRate").asLong()) + " in";
    }
}

package dev.lockstep.benchmark;

import java.time.Duration;
import java.util.Locale;

/// Prints a figure beside the upper limit that is its goal. A missed goal does not fail the test, because the figure
/// depends on the speed and the load of the machine. `./test --benchmark` collects the lines that begin with `GOAL`.
public final class Goals {
    private Goals() {}

    public static void report(String subject, Duration measured, Duration goal) {
        report(subject + ", seconds", measured.toNanos() / 1e9, goal.toNanos() / 1e9);
    }

    public static void report(String subject, double measured, double goal) {
        System.out.printf(
                Locale.ROOT,
                "GOAL %-7s %9.2f %9.2f  %s%n",
                measured <= goal ? "met" : "MISSED",
                measured,
                goal,
                subject);
    }
}

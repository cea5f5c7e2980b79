package dev.lockstep.simulation;

/// Simulates the death of a process. It is thrown at the first operation that the process does not get to
/// perform. The production code must never catch it.
final class ProcessKilled extends Error {
    private final transient SimulatedProcess process;

    ProcessKilled(SimulatedProcess process) {
        super("killed", null, false, false);
        this.process = process;
    }

    SimulatedProcess process() {
        return process;
    }
}

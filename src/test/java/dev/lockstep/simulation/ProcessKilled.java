package dev.lockstep.simulation;

/// Simulates the death of a process. The simulator throws this error in place of the process's next operation.
/// The production code must never catch this error.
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

package dev.lockstep.base.periodic;

/// A programming error that has terminated a background thread. The message names the thread and the cause.
public final class Defect extends RuntimeException {
    public Defect(Thread ended, Throwable cause) {
        super("a defect in the thread " + ended.getName() + ": " + cause, cause);
    }
}

package dev.lockstep.cli;

import dev.lockstep.interfaces.cli.LockstepCommand;

/// The main class. Service files and scripts start it and find running nodes by this name, so the name must not
/// change.
public final class Lockstep {
    private Lockstep() {}

    public static void main(String[] arguments) {
        LockstepCommand.run(arguments);
    }
}

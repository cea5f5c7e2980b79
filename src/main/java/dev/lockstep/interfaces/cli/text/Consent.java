package dev.lockstep.interfaces.cli.text;

import java.io.Console;
import java.util.Locale;
import java.util.Optional;

/// Asks the user before a command with the option `--yes` continues.
public final class Consent {
    private Consent() {}

    /// Whether there is a terminal to ask on.
    public static boolean canAsk() {
        return terminal().isPresent();
    }

    private static Optional<Console> terminal() {
        // Without a terminal, Java 25 returns null, and earlier versions a console that is not a terminal.
        return Optional.ofNullable(System.console()).filter(Console::isTerminal);
    }

    /// False without a terminal.
    public static boolean ask(String question) {
        Optional<Console> terminal = terminal();
        if (terminal.isEmpty()) {
            LogFormat.tell("nobody is there to agree to this: run the command in a terminal, or add --yes");
            return false;
        }
        String answer = terminal.get().readLine("%s [y/N] ", question);
        return answer != null && answer.strip().toLowerCase(Locale.ROOT).startsWith("y");
    }
}

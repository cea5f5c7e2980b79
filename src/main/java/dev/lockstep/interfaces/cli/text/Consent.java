package dev.lockstep.interfaces.cli.text;

import java.io.Console;
import java.util.Locale;
import java.util.Optional;

/// Asks the user for confirmation. Commands use this class unless the user has passed `--yes`.
public final class Consent {
    private Consent() {}

    public static boolean canAsk() {
        return terminal().isPresent();
    }

    private static Optional<Console> terminal() {
        // Without a terminal, `System.console()` returns null in Java 25. Earlier Java versions can return a
        // console anyway, so also check `isTerminal`.
        return Optional.ofNullable(System.console()).filter(Console::isTerminal);
    }

    /// Asks a yes/no question and returns whether the user agreed. Returns false if there is no terminal.
    public static boolean ask(String question) {
        Optional<Console> terminal = terminal();
        if (terminal.isEmpty()) {
            LogFormat.tell("cannot ask for confirmation: run the command in a terminal, or add --yes");
            return false;
        }
        String answer = terminal.get().readLine("%s [y/N] ", question);
        return answer != null && answer.strip().toLowerCase(Locale.ROOT).startsWith("y");
    }
}

package dev.lockstep.interfaces.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

final class SuggestionsTest {
    private static final CommandLine PROGRAM = LockstepCommand.withAllCommands();

    private static Optional<String> suggestion(String line) {
        List<String> words = List.of(line.split(" "));
        CommandLine command =
                words.size() == 1 ? PROGRAM : PROGRAM.getSubcommands().get(words.getFirst());
        return Suggestions.of(Objects.requireNonNull(command).getCommandSpec(), words.getLast());
    }

    @ParameterizedTest
    @CsvSource({
        "stauts, lockstep status",
        "conflict, lockstep conflicts",
        "version, lockstep --version",
        "stop, lockstep folders stop",
        "folders strat, lockstep folders start",
        "init /srv/shared, --folder /srv/shared"
    })
    void harmlessCommandIsSuggested(String line, String meant) {
        assertThat(suggestion(line)).contains(meant);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "pause",
                "eras",
                "restart",
                "recovr",
                "rewnd",
                "leav",
                "members move",
                "members replac",
                "folders remov",
                "access rem",
                "volumes restor",
                "conflicts set"
            })
    void destructiveCommandIsNeverSuggested(String line) {
        assertThat(suggestion(line)).isEmpty();
    }
}

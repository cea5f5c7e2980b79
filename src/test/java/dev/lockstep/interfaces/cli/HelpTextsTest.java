package dev.lockstep.interfaces.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

final class HelpTextsTest {
    private static Stream<CommandLine> below(CommandLine parent) {
        return parent.getSubcommands().values().stream()
                .filter(one -> !one.getCommandSpec().usageMessage().hidden()
                        && !one.getCommandName().equals("help"))
                .flatMap(one -> Stream.concat(Stream.of(one), below(one)));
    }

    @Test
    void everyCommandIsListedInTheHelpAndHasExamples() {
        CommandLine program = LockstepCommand.withAllCommands();

        assertThat(below(program))
                .hasSizeGreaterThan(30)
                .allSatisfy(command -> assertThat(command.getUsageMessage())
                        .contains("Examples:\n  " + command.getCommandSpec().qualifiedName())
                        .doesNotContain("Exit status"));
        assertThat(below(program).filter(one -> one.getParent().getParent() == null))
                .allMatch(one -> program.getUsageMessage().contains("\n  " + one.getCommandName() + " "));
        assertThat(HelpTexts.first().lines().filter(line -> line.startsWith("  ")))
                .hasSize(10);
    }

    @Test
    void everyHelpTextExampleIsAValidCommandLine() {
        assertThat(HelpTexts.topics().stream().flatMap(topic -> topic.examples().stream()))
                .allSatisfy(example -> {
                    String[] words = example.replaceAll("^lockstep | >.*", "").split(" ");
                    assertThat(LockstepCommand.commands(words).parseArgs(words).hasSubcommand())
                            .isTrue();
                });
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "re|recover reload renew-key restore resume rewind",
                "members re|remove replace",
                "journal --wh|--what --who",
                "journal --what c|conflict created",
                "conflicts settle --keep b|both",
                "access add reports --role w|write",
                "status --config x|///",
                "completion f|fish",
                "tra|trace transfer-leader"
            })
    void tabCompletionOffersCommandsOptionsAndValues(String typed, String offered) throws Exception {
        assertThat(CompleteCommand.candidates(List.of(typed.split(" ")))).containsExactly(offered.split(" "));
    }
}

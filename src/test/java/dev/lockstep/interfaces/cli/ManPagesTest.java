package dev.lockstep.interfaces.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Model.CommandSpec;

final class ManPagesTest {
    private final CommandLine program = LockstepCommand.withAllCommands();
    private final Map<String, String> pages = ManPages.of(program);

    private static boolean isShown(CommandSpec command) {
        return !command.usageMessage().hidden() && !(command.userObject() instanceof HelpCommand);
    }

    private static void requireOptions(CommandSpec command, String page) {
        assertThat(page).contains(command.qualifiedName());
        command.options().stream()
                .filter(option -> !option.hidden() && !option.usageHelp() && !option.versionHelp())
                .forEach(option -> assertThat(page).containsPattern("\\.TP\n.*" + option.longestName() + "\\b"));
        command.subcommands().values().stream()
                .map(CommandLine::getCommandSpec)
                .filter(ManPagesTest::isShown)
                .forEach(subcommand -> requireOptions(subcommand, page));
    }

    @Test
    void manPagesListAllOptionsAndSubcommands() {
        assertThat(program.getSubcommands().values().stream()
                        .map(CommandLine::getCommandSpec)
                        .filter(ManPagesTest::isShown))
                .hasSize(pages.size() - 1)
                .allSatisfy(command -> requireOptions(
                        command,
                        pages.getOrDefault("lockstep-" + command.name() + ".1", "")
                                .replace("\\-", "-")));
    }

    @Test
    void manPagesContainNoPlaceholdersOrUnexpectedRoffMacros() {
        assertThat(pages.values().stream().flatMap(String::lines))
                .noneMatch(line -> line.contains("${") || line.contains("`"))
                .filteredOn(line -> line.startsWith(".") || line.startsWith("'"))
                .allMatch(line -> line.matches("\\.(TH|SH|SS|TP|PD|I|br|nf|fi|nh|ad)( .*)?"));
    }
}

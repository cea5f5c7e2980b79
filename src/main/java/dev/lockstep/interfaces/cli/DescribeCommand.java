package dev.lockstep.interfaces.cli;

import dev.lockstep.interfaces.cli.config.SettingsTexts;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.Texts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Generates the man pages and `docs/commands.md` from the help texts, and prints the bash completion script.
@Command(
        name = "describe",
        hidden = true,
        description = "Print the man page, docs/commands.md or the bash completion script.")
final class DescribeCommand implements Callable<Integer> {
    @Option(names = "--completion", description = "Print the bash completion script.")
    private boolean isCompletion;

    @Option(names = "--markdown", description = "Print docs/commands.md.")
    private boolean isMarkdown;

    @Option(names = "--settings", description = "Print docs/settings.md.")
    private boolean isSettings;

    @Option(names = "--config-file", description = "Print a configuration file that explains every setting.")
    private boolean isConfigFile;

    @Option(names = "--man", paramLabel = "DIR", description = "Write all man pages into this directory.")
    private @Nullable Path manDirectory;

    @Override
    public Integer call() throws IOException {
        CommandLine program = LockstepCommand.withAllCommands();
        if (manDirectory != null) {
            Files.createDirectories(manDirectory);
            for (Map.Entry<String, String> page : ManPages.of(program).entrySet()) {
                Files.writeString(manDirectory.resolve(page.getKey()), page.getValue());
            }
        } else if (isSettings || isConfigFile) {
            System.out.print(isSettings ? SettingsTexts.page() : SettingsTexts.configurationFile());
        } else if (isCompletion) {
            System.out.print(Texts.read("completion/bash"));
        } else {
            System.out.print(isMarkdown ? CommandsPage.of(program) : ManPages.overview(program));
        }
        return ExitCode.OK;
    }
}

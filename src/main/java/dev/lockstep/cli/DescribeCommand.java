package dev.lockstep.cli;

import dev.lockstep.cli.text.ExitCode;
import dev.lockstep.cli.text.Texts;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.Option;

/// Generates the man page, the page of commands and the completion from the commands' help texts.
@Command(
        name = "describe",
        hidden = true,
        description = "Print the man page, docs/commands.md or the completion for bash.")
final class DescribeCommand implements Callable<Integer> {
    private static final int COLUMNS = 76;

    @Option(names = "--completion", description = "Print the completion for bash.")
    private boolean isCompletion;

    @Option(names = "--markdown", description = "Print docs/commands.md.")
    private boolean isMarkdown;

    @Override
    public Integer call() {
        CommandLine program = Lockstep.withAllCommands();
        System.out.print(
                isCompletion ? Texts.read("completion/bash") : isMarkdown ? CommandsPage.of(program) : manual(program));
        return ExitCode.OK;
    }

    private static String manual(CommandLine program) {
        StringBuilder page = new StringBuilder(".TH LOCKSTEP 1 \"\" \"" + Lockstep.version() + "\"\n")
                .append(".SH NAME\nlockstep \\- a folder that is the same on every node\n.SH SYNOPSIS\n")
                .append("lockstep COMMAND [OPTIONS]\n.SH COMMANDS\n");
        append(page, program, "");
        page.append(".SH EXIT STATUS\n.nf\n");
        program.getCommandSpec()
                .usageMessage()
                .exitCodeList()
                .forEach((code, meaning) ->
                        page.append(code).append("  ").append(escaped(meaning)).append('\n'));
        return page.append(".fi\n.SH FILES\n/etc/lockstep/lockstep.toml\n").toString();
    }

    private static void append(StringBuilder page, CommandLine parent, String prefix) {
        parent.getSubcommands().forEach((name, command) -> {
            if (!command.getCommandSpec().usageMessage().hidden()) {
                command.setUsageHelpWidth(COLUMNS);
                page.append(".SS ").append(prefix).append(name).append("\n.nf\n");
                page.append(escaped(command.getUsageMessage(Help.Ansi.OFF))).append(".fi\n");
                append(page, command, prefix + name + " ");
            }
        });
    }

    /// Escapes a line for troff.
    private static String escaped(String text) {
        return text.replace("\\", "\\e").replace("-", "\\-").replaceAll("(?m)^([.'])", "\\\\&$1");
    }
}

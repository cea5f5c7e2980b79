package dev.lockstep.interfaces.cli;

import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.cli.config.NodeOptions;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/// Formats the help texts of all commands as `docs/commands.md`.
final class CommandsPage {
    private static final String INTRODUCTION = """
            # Commands

            `lockstep COMMAND --help` prints the same. This page is made by `./lockstep describe --markdown > docs/commands.md`.

            Times are those of this machine's zone, with `--json` ISO 8601 in UTC. On a terminal the tables are narrower and have colours, unless `NO_COLOR` is set, and work of more than
            two seconds shows its progress. In a pipe the columns stay as they are from release to release.
            """;
    private static final Set<String> STANDARD = Set.of("--help", "--version");

    /// Options that several commands have.
    ///
    /// @param mention in the text of these commands
    private record Shared(String title, String mention, CommandSpec spec) {}

    private static final List<Shared> SHARED = List.of(
            new Shared(
                    "The node to ask",
                    "Asks [a node](#the-node-to-ask).",
                    CommandSpec.forAnnotatedObject(new ApiOptions())),
            new Shared(
                    "Settings of a node",
                    "Has the [settings of a node](#settings-of-a-node).",
                    CommandSpec.forAnnotatedObject(new NodeOptions())));

    private CommandsPage() {}

    static String of(CommandLine program) {
        StringBuilder page = new StringBuilder(INTRODUCTION);
        append(page, program, "lockstep ");
        for (Shared shared : SHARED) {
            page.append("\n## ").append(shared.title()).append("\n\n");
            appendTable(page, shared.spec().options());
        }
        page.append("\n## Exit status\n\n| status | meaning |\n|---|---|\n");
        program.getCommandSpec()
                .usageMessage()
                .exitCodeList()
                .forEach((status, meaning) -> appendRow(page, status, meaning));
        return page.toString();
    }

    private static Set<String> names(CommandSpec spec) {
        return spec.options().stream().map(OptionSpec::longestName).collect(Collectors.toSet());
    }

    private static void append(StringBuilder page, CommandLine parent, String prefix) {
        parent.getSubcommands().forEach((name, command) -> {
            CommandSpec spec = command.getCommandSpec();
            if (spec.usageMessage().hidden() || spec.userObject() instanceof HelpCommand) {
                return;
            }
            page.append("\n## ").append(prefix).append(name);
            spec.positionalParameters().forEach(one -> page.append(' ').append(label(one)));
            page.append("\n\n").append(String.join(" ", spec.usageMessage().description()));
            Set<String> listed = new HashSet<>(STANDARD);
            for (Shared shared : SHARED) {
                if (names(spec).containsAll(names(shared.spec()))) {
                    page.append(' ').append(shared.mention());
                    listed.addAll(names(shared.spec()));
                }
            }
            page.append("\n\n")
                    .append(String.join("\n", HelpTexts.examples(spec)).indent(4));
            List<ArgSpec> arguments = new ArrayList<>(spec.positionalParameters());
            spec.options().stream()
                    .filter(option -> !listed.contains(option.longestName()))
                    .forEach(arguments::add);
            if (!arguments.isEmpty()) {
                appendTable(page.append('\n'), arguments);
            }
            append(page, command, prefix + name + " ");
        });
    }

    private static String label(ArgSpec argument) {
        return switch (argument) {
            case OptionSpec option -> option.longestName();
            case PositionalParamSpec one when one.arity().min() == 0 -> "[" + one.paramLabel() + "]";
            default -> argument.paramLabel();
        };
    }

    private static void appendTable(StringBuilder page, List<? extends ArgSpec> arguments) {
        page.append("| argument | meaning |\n|---|---|\n");
        for (ArgSpec argument : arguments) {
            appendRow(page, "`" + label(argument) + "`", meaning(argument));
        }
    }

    static String meaning(ArgSpec argument) {
        return String.join(" ", argument.description())
                .replace("${DEFAULT-VALUE}", String.valueOf(argument.defaultValueString()));
    }

    private static void appendRow(StringBuilder page, String first, String second) {
        page.append("| ").append(first).append(" | ").append(second).append(" |\n");
    }
}

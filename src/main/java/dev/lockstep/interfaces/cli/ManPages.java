package dev.lockstep.interfaces.cli;

import dev.lockstep.base.model.Build;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/// Formats the help texts as man pages, using the macros of man(7). There is one page for the program and one
/// page for each command.
final class ManPages {
    private static final String INTRODUCTION = """
            .SH SYNOPSIS
            \\fBlockstep\\fR \\fICOMMAND\\fR [\\fIOPTION\\fR]...
            .SH DESCRIPTION
            Lockstep keeps a folder the same on several servers. Each server has the files on its own disk.
            A majority of the servers agrees on every change, and earlier versions are kept in the history.
            .SH COMMANDS
            Each command has its own man page, such as \\fBlockstep\\-sync\\fR(1).
            """;
    private static final String FILES = """
            .SH FILES
            .TP
            .I /etc/lockstep/lockstep.toml
            The configuration file. For users other than root, it is \\fI~/.config/lockstep/lockstep.toml\\fR.
            Set \\fBLOCKSTEP_CONFIG\\fR to use a different file.
            .TP
            .I /etc/default/lockstep
            The environment variables of the service.
            .TP
            .I /usr/share/doc/lockstep
            The manual.
            """;

    private ManPages() {}

    /// Returns the man pages by file name. The overview page `lockstep.1` comes first.
    static Map<String, String> of(CommandLine program) {
        Map<String, String> pages = new LinkedHashMap<>();
        pages.put("lockstep.1", overview(program));
        for (HelpTexts.Topic topic : commands()) {
            CommandLine command =
                    Objects.requireNonNull(program.getSubcommands().get(topic.name()), topic.name());
            String name = "lockstep-" + topic.name();
            pages.put(name + ".1", head(name, topic.summary()) + body(command.getCommandSpec()));
        }
        return pages;
    }

    static String overview(CommandLine program) {
        StringBuilder page = new StringBuilder(head("lockstep", "Keep a folder the same on several servers"));
        page.append(INTRODUCTION);
        String group = "";
        for (HelpTexts.Topic topic : commands()) {
            if (!topic.group().equals(group)) {
                group = topic.group();
                page.append(".PD\n.SS ").append(escaped(group)).append("\n.PD 0\n");
            }
            page.append(".TP 18\n%s\n%s\n".formatted(bold(topic.name()), escaped(topic.summary())));
        }
        page.append(".PD\n.SH EXIT STATUS\n");
        program.getCommandSpec()
                .usageMessage()
                .exitCodeList()
                .forEach((status, meaning) -> page.append(item(bold(status), meaning)));
        return page.append(FILES).toString();
    }

    private static List<HelpTexts.Topic> commands() {
        return HelpTexts.topics().stream()
                .filter(topic -> !topic.summary().isEmpty())
                .toList();
    }

    /// Returns the header of a page. The header turns off hyphenation and justification, so that options and
    /// paths are not split across lines.
    private static String head(String name, String summary) {
        return ".TH %s 1 \"\" \"Lockstep %s\" \"Lockstep Manual\"\n.nh\n.ad l\n.SH NAME\n%s \\- %s\n"
                .formatted(name.toUpperCase(Locale.ROOT), Build.VERSION, escaped(name), escaped(summary));
    }

    private static String body(CommandSpec command) {
        List<CommandSpec> subcommands = command.subcommands().values().stream()
                .map(CommandLine::getCommandSpec)
                .filter(one -> !one.usageMessage().hidden())
                .toList();
        StringBuilder page = new StringBuilder(".SH SYNOPSIS\n" + synopsis(command));
        subcommands.forEach(one -> page.append(".br\n").append(synopsis(one)));
        page.append(".SH DESCRIPTION\n").append(description(command));
        String arguments = arguments(command);
        page.append(arguments.isEmpty() ? "" : ".SH OPTIONS\n" + arguments);
        page.append(subcommands.isEmpty() ? "" : ".SH COMMANDS\n");
        List<String> examples = new ArrayList<>(HelpTexts.examples(command));
        for (CommandSpec one : subcommands) {
            page.append(".SS ").append(escaped(one.qualifiedName())).append('\n');
            page.append(description(one)).append(arguments(one));
            examples.addAll(HelpTexts.examples(one));
        }
        page.append(".SH EXAMPLES\n.nf\n").append(escaped(String.join("\n", examples)));
        return page.append("\n.fi\n.SH SEE ALSO\n\\fBlockstep\\fR(1) lists the exit statuses.\n")
                .toString();
    }

    private static String synopsis(CommandSpec command) {
        return bold(command.qualifiedName()) + " [\\fIOPTION\\fR]..."
                + command.positionalParameters().stream()
                        .map(one -> (one.arity().min() == 0 ? " [%s]" : " %s").formatted(value(one))
                                + (one.isMultiValue() ? "..." : ""))
                        .collect(Collectors.joining())
                + "\n";
    }

    private static String description(CommandSpec command) {
        return text(String.join(" ", command.usageMessage().description())) + "\n";
    }

    /// Formats the arguments and options of a command. The options that many commands share come last.
    private static String arguments(CommandSpec command) {
        List<ArgSpec> all = new ArrayList<>(command.positionalParameters());
        command.options().stream()
                .filter(option -> !option.usageHelp() && !option.versionHelp())
                .sorted(Comparator.comparing(option -> command.mixins().values().stream()
                        .anyMatch(shared -> shared.options().contains(option))))
                .forEach(all::add);
        return all.stream()
                .filter(one -> !one.hidden())
                .map(one -> item(label(one), CommandsPage.meaning(one)))
                .collect(Collectors.joining());
    }

    private static String label(ArgSpec argument) {
        if (argument instanceof OptionSpec option) {
            return bold(String.join(", ", option.names())) + (option.arity().max() == 0 ? "" : " " + value(option));
        }
        return value(argument);
    }

    /// Formats the placeholder for an argument's value. A picocli default label such as `<httpPort>` becomes
    /// `HTTP_PORT`.
    private static String value(ArgSpec argument) {
        String label = argument.paramLabel();
        if (label.startsWith("<")) {
            label = label.replaceAll("[<>]", "").replaceAll("([A-Z])", "_$1").toUpperCase(Locale.ROOT);
        }
        return "\\fI" + escaped(label) + "\\fR";
    }

    private static String item(String label, String meaning) {
        return ".TP\n" + label + "\n" + text(meaning) + "\n";
    }

    private static String bold(String text) {
        return "\\fB" + escaped(text) + "\\fR";
    }

    /// Escapes a text for roff, and makes the parts between backticks bold.
    private static String text(String text) {
        return escaped(text).replaceAll("`([^`]*)`", "\\\\fB$1\\\\fR");
    }

    /// Escapes a text so that roff prints every character literally and does not treat any line as a formatting
    /// request.
    private static String escaped(String text) {
        return text.replace("\\", "\\e")
                .replace("-", "\\-")
                .replace("'", "\\(aq")
                .replaceAll("(?m)^\\.", "\\\\&.");
    }
}

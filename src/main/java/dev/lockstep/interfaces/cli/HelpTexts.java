package dev.lockstep.interfaces.cli;

import dev.lockstep.interfaces.cli.text.Texts;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/// Reads the command groups, the one-line summaries and the examples from `help.txt`, and adds them to `--help`.
final class HelpTexts {
    private static final Pattern COMMAND = Pattern.compile("  (\\*?)([a-z-]+(?: [a-z-]+)?)(?: {2,}(.*))?");

    /// The entry of one command in `help.txt`.
    ///
    /// @param name the name of the command, or two words for a subcommand, such as `members remove`
    /// @param isFirst whether `lockstep` lists the command when it is run without arguments
    /// @param summary the one-line summary, or an empty string for a subcommand
    record Topic(String group, String name, boolean isFirst, String summary, List<String> examples) {
        private String line() {
            return String.format("  %-17s %s\n", name, summary);
        }
    }

    private HelpTexts() {}

    static List<Topic> topics() {
        List<Topic> topics = new ArrayList<>();
        String group = "";
        for (String line : Texts.read("help.txt")
                .lines()
                .filter(one -> !one.isEmpty() && !one.startsWith("#"))
                .toList()) {
            Matcher command = COMMAND.matcher(line);
            if (command.matches()) {
                topics.add(new Topic(
                        group,
                        command.group(2),
                        !command.group(1).isEmpty(),
                        Objects.requireNonNullElse(command.group(3), ""),
                        new ArrayList<>()));
            } else if (line.startsWith(" ")) {
                topics.getLast().examples().add(line.strip());
            } else {
                group = line;
            }
        }
        return topics;
    }

    static List<String> examples(CommandSpec command) {
        return topics().stream()
                .filter(topic -> command.qualifiedName().equals("lockstep " + topic.name()))
                .flatMap(topic -> topic.examples().stream())
                .toList();
    }

    /// Returns the short help that `lockstep` prints when it is run without arguments.
    static String first() {
        return "Lockstep keeps a folder the same on several servers.\n\n"
                + topics().stream().filter(Topic::isFirst).map(Topic::line).collect(Collectors.joining())
                + "\nAll commands: lockstep --help    Help for a command: lockstep COMMAND --help\n";
    }

    private static String groups() {
        Map<String, String> groups = topics().stream()
                .filter(topic -> !topic.summary().isEmpty())
                .collect(Collectors.groupingBy(
                        Topic::group, LinkedHashMap::new, Collectors.mapping(Topic::line, Collectors.joining())));
        return groups.entrySet().stream()
                .map(group -> "\n" + group.getKey() + "\n" + group.getValue())
                .collect(Collectors.joining());
    }

    /// Customizes the help output. The program's help lists the commands by group. The help of each command ends
    /// with examples instead of the exit statuses.
    static CommandLine addTo(CommandLine program) {
        program.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING, _ -> "");
        program.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, _ -> groups());
        program.getSubcommands().values().forEach(HelpTexts::addExamples);
        return program;
    }

    private static void addExamples(CommandLine command) {
        command.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_EXIT_CODE_LIST_HEADING, _ -> "");
        command.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_EXIT_CODE_LIST, help -> {
            List<String> examples = examples(help.commandSpec());
            return examples.isEmpty()
                    ? ""
                    : "\nExamples:\n" + String.join("\n", examples).indent(2);
        });
        command.getSubcommands().values().forEach(HelpTexts::addExamples);
    }
}

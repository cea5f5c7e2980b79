package dev.lockstep.interfaces.cli;

import dev.lockstep.interfaces.cli.config.ConfigFile;
import dev.lockstep.interfaces.cli.config.NodeOptions;
import dev.lockstep.interfaces.cli.text.ShellWord;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/// Suggests what the user may have meant by an unexpected argument.
final class Suggestions {
    /// The commands that delete or revert files, or change the cluster permanently. They are never suggested,
    /// because people run a suggestion without reading its help.
    private static final Pattern DESTRUCTIVE =
            Pattern.compile("erase|forget|leave|owners|publish|recover|remove|renew-key"
                    + "|replace|restore|resume|rewind|settle|transfer-vote");

    private static final Map<String, String> SYNONYMS =
            Map.of("version", "--version", "start", "folders start", "stop", "folders stop", "list", "ls");

    private Suggestions() {}

    static Optional<String> of(CommandSpec command, String typed) {
        if (command.parent() == null && SYNONYMS.containsKey(typed)) {
            return Optional.of("lockstep " + SYNONYMS.get(typed));
        }
        if (command.mixins().values().stream().anyMatch(mixin -> mixin.userObject() instanceof NodeOptions)) {
            return Optional.of("--folder " + ShellWord.of(typed));
        }
        return command.subcommands().values().stream()
                .map(CommandLine::getCommandSpec)
                .filter(one -> !one.usageMessage().hidden() && isSimilar(typed, one.name()))
                .min(Comparator.comparingInt(one -> ConfigFile.distance(typed, one.name())))
                .filter(one -> !DESTRUCTIVE.matcher(one.name()).matches())
                .map(CommandSpec::qualifiedName);
    }

    private static boolean isSimilar(String typed, String name) {
        return name.startsWith(typed) || ConfigFile.distance(typed, name) <= Math.min(2, name.length() / 2);
    }
}

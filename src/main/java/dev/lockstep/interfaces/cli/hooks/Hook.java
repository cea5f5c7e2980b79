package dev.lockstep.interfaces.cli.hooks;

import dev.lockstep.base.model.SavedText;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.interfaces.cli.config.TomlFile;
import dev.lockstep.interfaces.cli.text.Amount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.tomlj.Toml;
import org.tomlj.TomlArray;
import org.tomlj.TomlParseResult;
import org.tomlj.TomlTable;

/// A command that this server runs after files have changed, or when the cluster's health has changed.
///
/// @param folder the folder whose changes trigger the hook; null for the default folder, usually the first folder
///     of the server
/// @param paths     the patterns of the watched paths, in `.lockstepignore` syntax; empty to watch all paths
/// @param run       the shell command, which is run with `sh -c`
/// @param isAtStart whether to run the command once when the hook is new, without waiting for a change
/// @param timeout   the time after which the command is killed
/// @param servers   on which servers the command runs
/// @param healthDelay how long a change of health must last to trigger the hook; null if files trigger it
public record Hook(
        String name,
        @Nullable Path folder,
        List<String> paths,
        String run,
        boolean isAtStart,
        Duration timeout,
        Servers servers,
        @Nullable Duration healthDelay) {
    public static final Path FILE = Path.of("/etc/lockstep/hooks.toml");
    public static final Duration USUAL_TIMEOUT = Duration.ofMinutes(10);

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_-]{1,64}");
    private static final List<String> KEYS = List.of("folder", "paths", "run", "at-start", "timeout", "servers", "on");
    private static final List<String> HEALTH_KEYS = List.of("folder", "run", "timeout", "on", "delay");
    private static final Set<String> YES = Set.of("true", "yes", "on", "1");

    public enum Servers {
        ALL,
        /// Every server runs the command, under a cluster lock.
        ONE_AT_A_TIME,
        /// The first server that gets the lock runs the command. The others skip the changes that it has
        /// handled.
        ONE
    }

    public Hook {
        paths = List.copyOf(paths);
    }

    public Hook(String name, List<String> paths, String run, boolean isAtStart, Duration timeout) {
        this(name, null, paths, run, isAtStart, timeout, Servers.ALL, null);
    }

    /// Reads the hooks from a file. The file must be writable only by root or by the current user.
    ///
    /// @param mounted maps the absolute path of each replicated directory to its path inside the folder. The map
    ///     is used to suggest a correction if a pattern is an absolute path.
    /// @param warn receives a warning for each non-fatal mistake in the file
    /// @throws InvalidConfiguration if the file is invalid; the one-line message gives the mistake and a correct
    ///     example
    static List<Hook> read(Path file, Map<Path, String> mounted, Consumer<String> warn) throws InvalidConfiguration {
        try {
            requireOwn(file);
            TomlParseResult parsed = Toml.parse(TomlFile.read(file));
            if (parsed.hasErrors()) {
                throw new InvalidConfiguration(
                        file + ": " + parsed.errors().getFirst().toString());
            }
            List<Hook> hooks = new ArrayList<>();
            for (String name : parsed.keySet()) {
                if (!(parsed.get(List.of(name)) instanceof TomlTable table)) {
                    throw new InvalidConfiguration(
                            file + ": " + name + " must be inside a hook's section, such as [reload-nginx]");
                }
                String where = file + ", [" + name + "]: ";
                Hook hook = hook(where, name, table, mounted, line -> warn.accept(where + line));
                TomlFile.requireDecoded(file, hook.texts());
                hooks.add(hook);
            }
            return hooks;
        } catch (IOException unreadable) {
            throw new InvalidConfiguration("cannot read the hooks file " + file + ": " + unreadable.getMessage());
        }
    }

    private List<String> texts() {
        return Stream.concat(Stream.of(run, Objects.toString(folder, "")), paths.stream())
                .toList();
    }

    private static void requireOwn(Path file) throws IOException, InvalidConfiguration {
        PosixFileAttributes attributes = Files.readAttributes(file, PosixFileAttributes.class);
        String owner = attributes.owner().getName();
        boolean isOthers = !owner.equals("root") && !owner.equals(System.getProperty("user.name"));
        boolean isOpen = attributes.permissions().contains(PosixFilePermission.OTHERS_WRITE)
                || attributes.permissions().contains(PosixFilePermission.GROUP_WRITE);
        if (isOthers || isOpen) {
            throw new InvalidConfiguration(file + " may be changed by other users, so they could make the hook service"
                    + " run any command. To fix this, run: chown root " + file + " && chmod 644 " + file);
        }
    }

    private static Hook hook(
            String where, String name, TomlTable table, Map<Path, String> mounted, Consumer<String> warn)
            throws InvalidConfiguration {
        if (!NAME.matcher(name).matches()) {
            throw new InvalidConfiguration(where + "a hook name must consist of 1 to 64 letters, digits, - and _");
        }
        String trigger = word(table.get("on"), "files");
        boolean isHealth = trigger.equals("health");
        if (!isHealth && !trigger.equals("files")) {
            throw new InvalidConfiguration(where + "on must be \"files\" or \"health\", not " + trigger);
        }
        List<String> keys = isHealth ? HEALTH_KEYS : KEYS;
        for (String key : table.keySet()) {
            if (!keys.contains(key)) {
                throw new InvalidConfiguration(
                        where + "no such key: " + key + "; the valid keys are " + String.join(", ", keys));
            }
        }
        if (!(table.get("run") instanceof String run) || run.isBlank()) {
            throw new InvalidConfiguration(
                    where + "the command is missing; add a line such as run = \"systemctl reload nginx\"");
        }
        List<String> paths = new ArrayList<>();
        if (table.get("paths") instanceof TomlArray array) {
            array.toList().forEach(path -> paths.add(String.valueOf(path)));
        } else if (table.contains("paths")) {
            throw new InvalidConfiguration(where + "paths must be a list, such as paths = [\"nginx/\"]");
        }
        new HookPaths(mounted).problems(paths).forEach(warn);
        SavedText.invisibleCharacter(run)
                .ifPresent(character -> warn.accept(
                        "the run command contains " + character + ", which the shell does not treat as a space"));
        try {
            return new Hook(
                    name,
                    folder(table.get("folder")),
                    paths,
                    run,
                    parseAtStart(table.get("at-start"), warn),
                    timeout(table.get("timeout"), warn),
                    servers(table.get("servers")),
                    isHealth ? Duration.ofSeconds(Amount.seconds(word(table.get("delay"), "1m"), 1)) : null);
        } catch (IllegalArgumentException malformed) {
            throw new InvalidConfiguration(where + malformed.getMessage());
        }
    }

    private static @Nullable Path folder(@Nullable Object value) {
        if (value != null && !(value instanceof String path && path.startsWith("/"))) {
            throw new IllegalArgumentException("folder must be an absolute path, such as folder = \"/srv/photos\"");
        }
        if (value == null) {
            return null;
        }
        Path typed = Path.of(value.toString());
        return Files.exists(typed)
                ? typed
                : Path.of(SavedText.withOrdinarySpaces(value.toString()).strip());
    }

    private static String word(@Nullable Object value, String usual) {
        return SavedText.withOrdinarySpaces(Objects.toString(value, usual))
                .strip()
                .toLowerCase(Locale.ROOT);
    }

    private static Servers servers(@Nullable Object value) {
        return switch (word(value, "all")) {
            case "all" -> Servers.ALL;
            case "one-at-a-time" -> Servers.ONE_AT_A_TIME;
            case "one" -> Servers.ONE;
            default ->
                throw new IllegalArgumentException(
                        "servers must be \"all\", \"one-at-a-time\" or \"one\", not " + value);
        };
    }

    private static boolean parseAtStart(@Nullable Object value, Consumer<String> warn) {
        if (value == null || value instanceof Boolean) {
            return Boolean.TRUE.equals(value);
        }
        boolean isMeant = YES.contains(value.toString().toLowerCase(Locale.ROOT));
        warn.accept("at-start must be true or false, without quotes; " + value + " is treated as " + isMeant);
        return isMeant;
    }

    private static Duration timeout(@Nullable Object value, Consumer<String> warn) {
        Duration given = value == null
                ? USUAL_TIMEOUT
                : Duration.ofSeconds(Amount.seconds(SavedText.withOrdinarySpaces(value.toString()), 1));
        if (given.isZero()) {
            warn.accept("timeout = " + value + " would kill the command immediately, so the default of "
                    + USUAL_TIMEOUT.toMinutes() + " minutes is used. Write a duration such as \"12h\"");
        }
        return given.isZero() ? USUAL_TIMEOUT : given;
    }
}

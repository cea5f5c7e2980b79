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

/// A command that this server runs after changes.
///
/// @param folder    whose changes count; null for the one that the command selects, usually the first
/// @param paths     patterns as in `.lockstepignore`; empty for all paths
/// @param run       shell command, for `sh -c`
/// @param isAtStart whether to run it once when the hook is new
/// @param timeout   after which the command is stopped
public record Hook(
        String name, @Nullable Path folder, List<String> paths, String run, boolean isAtStart, Duration timeout) {
    public static final Path FILE = Path.of("/etc/lockstep/hooks.toml");
    public static final Duration USUAL_TIMEOUT = Duration.ofMinutes(10);

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_-]{1,64}");
    private static final Set<String> KEYS = Set.of("folder", "paths", "run", "at-start", "timeout");
    private static final Set<String> YES = Set.of("true", "yes", "on", "1");

    public Hook {
        paths = List.copyOf(paths);
    }

    public Hook(String name, List<String> paths, String run, boolean isAtStart, Duration timeout) {
        this(name, null, paths, run, isAtStart, timeout);
    }

    /// Reads a file that only root and this user can change.
    ///
    /// @param mounted directories whose paths are a mistake in a pattern, with the pattern that is meant
    /// @param warn    receives a line for each value that is wrong, and does not keep the hook from running
    /// @throws InvalidConfiguration with the mistake and a correct example in one line
    static List<Hook> read(Path file, Map<Path, String> mounted, Consumer<String> warn) throws InvalidConfiguration {
        try {
            requireOwn(file);
            SavedText saved = TomlFile.read(file);
            TomlParseResult parsed = Toml.parse(saved.text());
            if (parsed.hasErrors()) {
                throw new InvalidConfiguration(
                        file + ": " + parsed.errors().getFirst().toString());
            }
            List<Hook> hooks = new ArrayList<>();
            for (String name : parsed.keySet()) {
                if (!(parsed.get(List.of(name)) instanceof TomlTable table)) {
                    throw new InvalidConfiguration(
                            file + ": " + name + " belongs below the name of a hook, such as" + " [reload-nginx]");
                }
                String where = file + ", [" + name + "]: ";
                Hook hook = hook(where, name, table, mounted, line -> warn.accept(where + line));
                TomlFile.requireCertain(file, saved, hook.texts());
                hooks.add(hook);
            }
            return hooks;
        } catch (IOException unreadable) {
            throw new InvalidConfiguration("cannot read the hooks " + file + ": " + unreadable.getMessage());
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
            throw new InvalidConfiguration(file + " may be changed by others, who could run commands by it: chown root "
                    + file + " && chmod 644 " + file);
        }
    }

    private static Hook hook(
            String where, String name, TomlTable table, Map<Path, String> mounted, Consumer<String> warn)
            throws InvalidConfiguration {
        if (!NAME.matcher(name).matches()) {
            throw new InvalidConfiguration(where + "a name has letters, digits, - and _");
        }
        for (String key : table.keySet()) {
            if (!KEYS.contains(key)) {
                throw new InvalidConfiguration(
                        where + "no such key: " + key + "; known are folder, paths, run, at-start, timeout");
            }
        }
        if (!(table.get("run") instanceof String run) || run.isBlank()) {
            throw new InvalidConfiguration(where + "say what to run: run = \"systemctl reload nginx\"");
        }
        List<String> paths = new ArrayList<>();
        if (table.get("paths") instanceof TomlArray array) {
            array.toList().forEach(path -> paths.add(String.valueOf(path)));
        } else if (table.contains("paths")) {
            throw new InvalidConfiguration(where + "write a list: paths = [\"nginx/\"]");
        }
        new HookPaths(mounted).problems(paths).forEach(warn);
        SavedText.invisibleCharacter(run)
                .ifPresent(character ->
                        warn.accept("run has " + character + ", which the shell does not take for a space"));
        try {
            return new Hook(
                    name,
                    folder(table.get("folder")),
                    paths,
                    run,
                    parseAtStart(table.get("at-start"), warn),
                    timeout(table.get("timeout"), warn));
        } catch (IllegalArgumentException malformed) {
            throw new InvalidConfiguration(where + malformed.getMessage());
        }
    }

    private static @Nullable Path folder(@Nullable Object value) {
        if (value != null && !(value instanceof String path && path.startsWith("/"))) {
            throw new IllegalArgumentException("write the whole path of the folder: folder = \"/srv/photos\"");
        }
        if (value == null) {
            return null;
        }
        Path typed = Path.of(value.toString());
        return Files.exists(typed)
                ? typed
                : Path.of(SavedText.withOrdinarySpaces(value.toString()).strip());
    }

    private static boolean parseAtStart(@Nullable Object value, Consumer<String> warn) {
        if (value == null || value instanceof Boolean) {
            return Boolean.TRUE.equals(value);
        }
        boolean isMeant = YES.contains(value.toString().toLowerCase(Locale.ROOT));
        warn.accept("at-start is true or false, without quotes; " + value + " is taken as " + isMeant);
        return isMeant;
    }

    private static Duration timeout(@Nullable Object value, Consumer<String> warn) {
        Duration given = value == null
                ? USUAL_TIMEOUT
                : Duration.ofSeconds(Amount.seconds(SavedText.withOrdinarySpaces(value.toString()), 1));
        if (given.isZero()) {
            warn.accept("timeout = " + value + " would end every command at once, and is taken as "
                    + USUAL_TIMEOUT.toMinutes() + " minutes; write it like \"12h\"");
        }
        return given.isZero() ? USUAL_TIMEOUT : given;
    }
}

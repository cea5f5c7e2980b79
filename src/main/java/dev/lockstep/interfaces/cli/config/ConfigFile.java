package dev.lockstep.interfaces.cli.config;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.InvalidConfiguration;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.tomlj.Toml;
import org.tomlj.TomlParseError;
import org.tomlj.TomlParseResult;

/// The configuration file of a node, in TOML. Its keys are the long options of `lockstep node`.
///
/// @param values the value of each key, as text
public record ConfigFile(Path path, Map<String, String> values) {
    public static final Path OF_MACHINE = Path.of("/etc/lockstep/lockstep.toml");

    private static final String QUOTES = "[\"'`\u00b4\u00ab\u00bb\u2018-\u201f]*";
    /// Matches a line that looks like a setting, even if the line is not valid TOML. The match is used to suggest
    /// a correction in the error message.
    private static final Pattern SETTING =
            Pattern.compile("(?U)\\s*(?<key>[a-z-]+)\\s*[=:]?\\s*" + QUOTES + "(?<value>.*?)" + QUOTES + "[\\s;,]*");

    public ConfigFile {
        values = new LinkedHashMap<>(values);
    }

    /// Returns the default configuration file. That is `$LOCKSTEP_CONFIG` if the variable is set. Otherwise it is
    /// the system-wide file for root, and a file in the user's configuration directory for other users.
    public static Path usual() {
        String named = System.getenv("LOCKSTEP_CONFIG");
        if (named != null) {
            return Path.of(named);
        }
        if (System.getProperty("user.name").equals("root")) {
            return OF_MACHINE;
        }
        String home = System.getenv("XDG_CONFIG_HOME");
        Path below =
                home == null || home.isEmpty() ? Path.of(System.getProperty("user.home"), ".config") : Path.of(home);
        return below.resolve("lockstep/lockstep.toml");
    }

    public static ConfigFile read(Path path) throws InvalidConfiguration {
        String text;
        try {
            text = TomlFile.readWithoutCommentLines(path);
        } catch (IOException unreadable) {
            throw new InvalidConfiguration("cannot read the configuration file " + path
                    + (Files.exists(path) ? " as user " + System.getProperty("user.name") : "")
                    + ": specify the file with --config, or create it with `lockstep init` or `lockstep join`");
        }
        TomlParseResult parsed = Toml.parse(text);
        if (parsed.hasErrors()) {
            TomlParseError error = parsed.errors().getFirst();
            int number = error.position().line();
            String line = text.lines().skip(number - 1L).findFirst().orElse("");
            throw new InvalidConfiguration(
                    path + ", line " + number + ": " + withQuotes(line).orElse(String.valueOf(error.getMessage())));
        }
        Map<String, String> values = new LinkedHashMap<>();
        for (String key : parsed.dottedKeySet()) {
            if (!SettingsTable.KEYS.contains(key)) {
                throw new InvalidConfiguration(path + ": no such key: " + key + "; did you mean " + closest(key)
                        + "? The valid keys are " + String.join(", ", SettingsTable.KEYS));
            }
            if (parsed.isArray(List.of(key))) {
                throw new InvalidConfiguration(
                        path + ": " + key + " is a list, but must be a single string: " + key + " = \"...\"");
            }
            values.put(key, String.valueOf(parsed.get(List.of(key))));
        }
        TomlFile.requireDecoded(path, values.values());
        return new ConfigFile(path, values);
    }

    /// Suggests a correction for a line that has no quotes, the wrong kind of quotes, or a colon instead of `=`.
    private static Optional<String> withQuotes(String line) {
        Matcher setting = SETTING.matcher(line);
        if (!setting.matches()
                || !SettingsTable.KEYS.contains(setting.group("key"))
                || !Toml.parse(line).hasErrors()) {
            return Optional.empty();
        }
        return Optional.of("invalid syntax: " + line.strip() + "; write it like " + setting.group("key") + " = \""
                + Toml.tomlEscape(setting.group("value")) + "\"");
    }

    private static String closest(String key) {
        String plain = key.toLowerCase(Locale.ROOT).replace('_', '-');
        return SettingsTable.KEYS.stream()
                .min(Comparator.comparingInt(known -> distance(plain, known)))
                .orElseThrow();
    }

    /// Returns the Levenshtein distance: the number of characters to insert, delete or replace (Wagner and
    /// Fischer, 1974).
    public static int distance(String from, String to) {
        int[] above = IntStream.rangeClosed(0, to.length()).toArray();
        for (int i = 1; i <= from.length(); i++) {
            int[] row = new int[to.length() + 1];
            row[0] = i;
            for (int j = 1; j <= to.length(); j++) {
                int replaced = above[j - 1] + (from.charAt(i - 1) == to.charAt(j - 1) ? 0 : 1);
                row[j] = Math.min(replaced, Math.min(above[j], row[j - 1]) + 1);
            }
            above = row;
        }
        return above[to.length()];
    }

    public @Nullable String get(Setting<?> setting) {
        return values.get(setting.key());
    }

    /// Writes the values into the existing file. If there is no file, creates one with a comment for every key.
    ///
    /// @return whether the file has changed
    public boolean write() throws IOException {
        String before = Files.exists(path) ? TomlFile.read(path) : null;
        String text = before == null ? SettingsTexts.configurationFile() : before;
        TomlParseResult kept = Toml.parse(text);
        for (Map.Entry<String, String> value : values.entrySet()) {
            if (!value.getValue().equals(String.valueOf(kept.get(List.of(value.getKey()))))) {
                text = with(text, value.getKey(), value.getValue());
            }
        }
        if (text.equals(before)) {
            return false;
        }
        Files.createDirectories(path.toAbsolutePath().getParent());
        store(path, Bytes.utf8(text));
        return true;
    }

    /// Replaces the file atomically if possible. A file that cannot be replaced by a rename, such as a file that
    /// is bind-mounted into a container, is overwritten in place.
    static void store(Path path, Bytes text) throws IOException {
        DurableFiles files = new DurableFiles();
        if (!files.tryRewrite(path, text)) {
            files.overwrite(path, text);
        }
    }

    /// Sets a key in the text of a configuration file. If the key already has a line, that line is replaced.
    /// Otherwise, a commented-out line for the key is replaced, or a new line is appended.
    private static String with(String text, String key, String value) {
        String line = key + " = \"" + Toml.tomlEscape(value) + "\"";
        for (String before : List.of("", "#")) {
            Matcher present = Pattern.compile("(?m)^" + before + key + " *=.*$").matcher(text);
            if (present.find()) {
                return present.replaceFirst(Matcher.quoteReplacement(line));
            }
        }
        return text + line + "\n";
    }
}

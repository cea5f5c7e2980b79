package dev.lockstep.interfaces.cli.config;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.SavedText;
import dev.lockstep.disk.state.InvalidConfiguration;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The settings of a node as text. Errors name the source of the setting, the mistake and a correct example.
final class Settings {
    private final Map<String, Setting> written = new LinkedHashMap<>();

    /// @param origin place of the setting, for messages
    /// @param isSaved whether later starts read it again, possibly from another directory
    private record Setting(String text, String origin, boolean isSaved) {}

    /// The file's values take precedence over those added before.
    void add(ConfigFile file) {
        add(file.values(), key -> key + " in " + file.path(), true);
    }

    void addEnvironment() {
        add(ConfigFile.environment(), ConfigFile::variable, true);
    }

    /// @param options by key of the configuration file; null for options that were not given
    void addOptions(Map<String, @Nullable String> options) {
        Map<String, String> given = new LinkedHashMap<>();
        options.forEach((key, value) -> {
            if (value != null) {
                given.put(key, value);
            }
        });
        add(given, key -> "--" + key, false);
    }

    private void add(Map<String, String> values, UnaryOperator<String> origin, boolean isSaved) {
        values.forEach((key, text) -> written.put(key, new Setting(text, origin.apply(key), isSaved)));
    }

    /// The keys whose text is another one in `other`, or which only one of the two has.
    Stream<String> differences(Settings other) {
        return Stream.concat(written.keySet().stream(), other.written.keySet().stream())
                .distinct()
                .filter(key -> !texts(List.of(key)).equals(other.texts(List.of(key))));
    }

    boolean has(String key) {
        return written.containsKey(key);
    }

    /// The existing settings, unchanged.
    Map<String, String> texts(Iterable<String> keys) {
        Map<String, String> texts = new LinkedHashMap<>();
        for (String key : keys) {
            Setting setting = written.get(key);
            if (setting != null) {
                texts.put(key, setting.text());
            }
        }
        return texts;
    }

    /// @param parser throws [IllegalArgumentException] with the mistake and an example
    <T> T get(String key, String usual, Function<String, T> parser) throws InvalidConfiguration {
        Setting setting = written.get(key);
        try {
            return parser.apply(setting == null ? usual : withoutInvisible(setting.text()));
        } catch (IllegalArgumentException malformed) {
            throw setting == null
                    ? new InvalidConfiguration(String.valueOf(malformed.getMessage()))
                    : wrong(setting, String.valueOf(malformed.getMessage()));
        }
    }

    private static String withoutInvisible(String text) {
        return SavedText.invisibleCharacter(text).isEmpty()
                ? text
                : SavedText.withOrdinarySpaces(text).strip();
    }

    private static InvalidConfiguration wrong(Setting setting, String reason) {
        return new InvalidConfiguration(setting.origin() + ": " + reason);
    }

    Address address(String key, Address usual) throws InvalidConfiguration {
        return get(key, usual.toString(), text -> Address.typed(text, usual));
    }

    /// @return null if the setting is missing
    /// @throws InvalidConfiguration if the path contains shell syntax, or depends on the current directory of
    ///     later starts
    @Nullable
    Path path(String key) throws InvalidConfiguration {
        Setting setting = written.get(key);
        if (setting == null || setting.text().isEmpty()) {
            return null;
        }
        String text = setting.text();
        Path path = Path.of(text);
        if (Files.exists(path)) {
            return path.toAbsolutePath().normalize();
        }
        Optional<String> invisible = SavedText.invisibleCharacter(text);

        if (invisible.isPresent() && !isBelowExisting(path)) {
            throw wrong(
                    setting,
                    "there is no " + text + ", which has " + invisible.get() + "; write it like "
                            + withoutInvisible(text));
        }
        String meant = text.strip()
                .replaceFirst("^~(?=/|$)", home())
                .replaceFirst("^\\$(HOME\\b|\\{HOME})", home())
                .replaceFirst("^file://(?=/)", "");
        if (!meant.equals(text)) {
            throw wrong(setting, "there is no " + text + ", and it is taken as it is written; write it like " + meant);
        }
        if (text.startsWith("~") || text.contains("$")) {
            throw wrong(setting, "there is no " + text + ", and it is taken as it is written; write the whole path");
        }
        if (setting.isSaved() && !path.isAbsolute()) {
            throw wrong(
                    setting,
                    "there is no " + text + " in " + Path.of("").toAbsolutePath()
                            + ", where lockstep was started; write the whole path, such as /srv/shared");
        }
        return path.toAbsolutePath().normalize();
    }

    /// Whether all components of a path that have an invisible character exist.
    private static boolean isBelowExisting(Path path) {
        Path rest = path;
        while (rest != null
                && SavedText.invisibleCharacter(String.valueOf(rest.getFileName()))
                        .isEmpty()) {
            rest = rest.getParent();
        }
        return rest == null || Files.exists(rest);
    }

    /// Like [#path], for a file that must be readable. Opens it, because `Files.isReadable` ignores the capabilities
    /// by which the service reads files of other users.
    @Nullable
    Path file(String key) throws InvalidConfiguration {
        Path file = path(key);
        Setting setting = written.get(key);
        if (file == null || setting == null) {
            return file;
        }
        try (InputStream _ = Files.newInputStream(file)) {
            return file;
        } catch (NoSuchFileException missing) {
            throw wrong(setting, "there is no file " + file);
        } catch (IOException closed) {
            throw wrong(setting, file + " cannot be read by user " + System.getProperty("user.name"));
        }
    }

    private static String home() {
        return Matcher.quoteReplacement(System.getProperty("user.home"));
    }
}

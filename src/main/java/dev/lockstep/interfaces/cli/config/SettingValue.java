package dev.lockstep.interfaces.cli.config;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.SavedText;
import dev.lockstep.disk.state.InvalidConfiguration;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;

/// The value of a setting as the user wrote it. Each error message says where the value was written and what is
/// wrong with it, and gives a correct example.
///
/// @param origin the file, environment variable or option that the value comes from; empty for a default value
/// @param isSaved true if the value comes from a file or the environment. The node reads such a value at every
///     start, possibly in another working directory.
record SettingValue(String text, String origin, boolean isSaved) {
    static SettingValue byDefault(String text) {
        return new SettingValue(text, "", false);
    }

    /// Parses the value, and adds its origin to any error message.
    ///
    /// @param parser throws an [IllegalArgumentException] that describes the mistake and gives an example
    <T> T parse(Function<String, T> parser) throws InvalidConfiguration {
        try {
            return parser.apply(withoutInvisible(text));
        } catch (IllegalArgumentException malformed) {
            throw wrong(String.valueOf(malformed.getMessage()));
        }
    }

    /// Parses the value as `HOST:PORT`.
    ///
    /// @param example a sample address. If the user omitted the host or the port, the error message takes the
    ///     missing part from this sample.
    Address address(Address example) throws InvalidConfiguration {
        return parse(typed -> Address.typed(typed, example));
    }

    private InvalidConfiguration wrong(String reason) {
        return new InvalidConfiguration(origin.isEmpty() ? reason : origin + ": " + reason);
    }

    private static String withoutInvisible(String text) {
        return SavedText.invisibleCharacter(text).isEmpty()
                ? text
                : SavedText.withOrdinarySpaces(text).strip();
    }

    /// Parses the value as a path and makes it absolute.
    ///
    /// @return an empty result if the text is empty
    /// @throws InvalidConfiguration if the path does not exist and is probably a mistake: it contains shell
    ///     syntax or invisible characters, or it is a relative path in a saved setting
    Optional<Path> path() throws InvalidConfiguration {
        if (text.isEmpty()) {
            return Optional.empty();
        }
        Path path = Path.of(text);
        if (Files.exists(path)) {
            return Optional.of(path.toAbsolutePath().normalize());
        }
        Optional<String> invisible = SavedText.invisibleCharacter(text);

        if (invisible.isPresent() && !isBelowExisting(path)) {
            throw wrong("the path " + text + " does not exist, and contains " + invisible.get() + "; write it like "
                    + withoutInvisible(text));
        }
        String meant = text.strip()
                .replaceFirst("^~(?=/|$)", home())
                .replaceFirst("^\\$(HOME\\b|\\{HOME})", home())
                .replaceFirst("^file://(?=/)", "");
        if (!meant.equals(text)) {
            throw wrong("the path " + text + " does not exist (Lockstep does not expand or trim paths);"
                    + " write it like " + meant);
        }
        if (text.startsWith("~") || text.contains("$")) {
            throw wrong("the path " + text + " does not exist (~ and $ are not expanded); write the absolute path");
        }
        if (isSaved && !path.isAbsolute()) {
            throw wrong("the relative path " + text + " does not exist in the working directory "
                    + Path.of("").toAbsolutePath() + "; write the absolute path, such as /srv/shared");
        }
        return Optional.of(path.toAbsolutePath().normalize());
    }

    /// Returns whether the invisible characters in the path are intentional. They count as intentional if every
    /// file or directory whose name contains such a character already exists.
    private static boolean isBelowExisting(Path path) {
        Path rest = path;
        while (rest != null
                && SavedText.invisibleCharacter(String.valueOf(rest.getFileName()))
                        .isEmpty()) {
            rest = rest.getParent();
        }
        return rest == null || Files.exists(rest);
    }

    /// Like [#path], for a file that must be readable. The check opens the file instead of calling
    /// `Files.isReadable`, because that method ignores the Linux capabilities of the service.
    Optional<Path> readableFile() throws InvalidConfiguration {
        Path file = path().orElse(null);
        if (file == null) {
            return Optional.empty();
        }
        try (InputStream _ = Files.newInputStream(file)) {
            return Optional.of(file);
        } catch (NoSuchFileException missing) {
            throw wrong("there is no file " + file);
        } catch (IOException unreadable) {
            throw wrong(file + " cannot be read by user " + System.getProperty("user.name"));
        }
    }

    private static String home() {
        return Matcher.quoteReplacement(System.getProperty("user.home"));
    }
}

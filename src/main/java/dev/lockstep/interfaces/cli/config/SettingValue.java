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

/// The value of a setting as the user wrote it. Each error names where it was written, the mistake and a correct
/// example.
///
/// @param origin  the file, environment variable or option that has the value; empty for a default
/// @param isSaved whether later starts read the value again, possibly in another working directory
record SettingValue(String text, String origin, boolean isSaved) {
    static SettingValue byDefault(String text) {
        return new SettingValue(text, "", false);
    }

    /// @param parser throws an [IllegalArgumentException] that describes the mistake and gives an example
    <T> T parse(Function<String, T> parser) throws InvalidConfiguration {
        try {
            return parser.apply(withoutInvisible(text));
        } catch (IllegalArgumentException malformed) {
            throw wrong(String.valueOf(malformed.getMessage()));
        }
    }

    /// @param example completes a lone host or port in the error message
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

    /// @return empty if the text is empty
    /// @throws InvalidConfiguration if the path contains shell syntax, or depends on the current directory of
    ///     later starts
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
            throw wrong("there is no " + text + ", which has " + invisible.get() + "; write it like "
                    + withoutInvisible(text));
        }
        String meant = text.strip()
                .replaceFirst("^~(?=/|$)", home())
                .replaceFirst("^\\$(HOME\\b|\\{HOME})", home())
                .replaceFirst("^file://(?=/)", "");
        if (!meant.equals(text)) {
            throw wrong("there is no " + text + ", and it is taken as it is written; write it like " + meant);
        }
        if (text.startsWith("~") || text.contains("$")) {
            throw wrong("there is no " + text + ", and it is taken as it is written; write the whole path");
        }
        if (isSaved && !path.isAbsolute()) {
            throw wrong("there is no " + text + " in " + Path.of("").toAbsolutePath()
                    + ", where lockstep was started; write the whole path, such as /srv/shared");
        }
        return Optional.of(path.toAbsolutePath().normalize());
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

    /// Like [#path], for a file that must be readable. Opens it, because `Files.isReadable` ignores the
    /// capabilities by which the service reads files of other users.
    Optional<Path> readableFile() throws InvalidConfiguration {
        Path file = path().orElse(null);
        if (file == null) {
            return Optional.empty();
        }
        try (InputStream _ = Files.newInputStream(file)) {
            return Optional.of(file);
        } catch (NoSuchFileException missing) {
            throw wrong("there is no file " + file);
        } catch (IOException closed) {
            throw wrong(file + " cannot be read by user " + System.getProperty("user.name"));
        }
    }

    private static String home() {
        return Matcher.quoteReplacement(System.getProperty("user.home"));
    }
}

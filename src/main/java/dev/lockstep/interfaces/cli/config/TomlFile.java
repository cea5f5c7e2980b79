package dev.lockstep.interfaces.cli.config;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.SavedText;
import dev.lockstep.disk.state.InvalidConfiguration;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// A file in TOML that a person has typed: the settings of a node, or the hooks.
public final class TomlFile {
    /// Strings and comments, or else one other character (TOML 1.0, "String").
    private static final Pattern TOKEN =
            Pattern.compile("(?<kept>\"{3}(?:[^\"\\\\]++|\\\\(?s:.)|\"(?!\"\"))*+\"{3,5}|'{3}(?s:.*?)'{3,5}"
                    + "|\"(?:[^\"\\\\\\n]++|\\\\.)*+\"|'[^'\\n]*+'|#.*+)|[^\\x00-\\x7f]");

    private TomlFile() {}

    /// Outside of strings, a no-break space counts as an ordinary one.
    public static SavedText read(Path path) throws IOException {
        SavedText saved = SavedText.of(Bytes.wrap(Files.readAllBytes(path)));
        String text = TOKEN.matcher(saved.text())
                .replaceAll(token -> Matcher.quoteReplacement(
                        token.group("kept") == null ? SavedText.withOrdinarySpaces(token.group()) : token.group()));
        return new SavedText(text, saved.isUtf8());
    }

    /// If the encoding was guessed wrong, a new folder would get a wrong name. An existing path proves the guess.
    public static void requireCertain(Path path, SavedText saved, Collection<String> values)
            throws InvalidConfiguration {
        List<String> doubtful = values.stream()
                .filter(value -> !saved.isUtf8() && value.chars().anyMatch(letter -> letter >= 0x80))
                .toList();
        if (!doubtful.isEmpty() && doubtful.stream().noneMatch(value -> Files.exists(Path.of(value)))) {
            throw new InvalidConfiguration(path + ": the letters of \"" + doubtful.getFirst()
                    + "\" cannot be told for certain; save the file as UTF-8");
        }
    }
}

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

/// Reads a hand-written TOML file: the configuration of a node, or the hooks.
public final class TomlFile {
    /// Matches either a whole TOML string or comment, or a single non-ASCII character outside of strings and
    /// comments. The group `kept` captures the string or comment (see "String" in the TOML 1.0 specification).
    private static final Pattern TOKEN =
            Pattern.compile("(?<kept>\"{3}(?:[^\"\\\\]++|\\\\(?s:.)|\"(?!\"\"))*+\"{3,5}|'{3}(?s:.*?)'{3,5}"
                    + "|\"(?:[^\"\\\\\\n]++|\\\\.)*+\"|'[^'\\n]*+'|#.*+)|[^\\x00-\\x7f]");

    private TomlFile() {}

    /// Reads the file, and replaces no-break spaces outside of strings and comments with ordinary spaces.
    public static SavedText read(Path path) throws IOException {
        SavedText saved = SavedText.of(Bytes.wrap(Files.readAllBytes(path)));
        String text = TOKEN.matcher(saved.text())
                .replaceAll(token -> Matcher.quoteReplacement(
                        token.group("kept") == null ? SavedText.withOrdinarySpaces(token.group()) : token.group()));
        return new SavedText(text, saved.isUtf8());
    }

    /// Rejects non-ASCII values in a file that is not UTF-8. The encoding of such a file has to be guessed, and a
    /// wrong guess could create a folder with a garbled name. The file is accepted if one of the non-ASCII values
    /// is an existing path, because that shows that the guess was right.
    public static void requireCertain(Path path, SavedText saved, Collection<String> values)
            throws InvalidConfiguration {
        List<String> doubtful = values.stream()
                .filter(value -> !saved.isUtf8() && value.chars().anyMatch(letter -> letter >= 0x80))
                .toList();
        if (!doubtful.isEmpty() && doubtful.stream().noneMatch(value -> Files.exists(Path.of(value)))) {
            throw new InvalidConfiguration(path + ": cannot determine the character encoding of \""
                    + doubtful.getFirst() + "\"; save the file as UTF-8");
        }
    }
}

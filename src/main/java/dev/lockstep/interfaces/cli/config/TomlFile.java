package dev.lockstep.interfaces.cli.config;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.SavedText;
import dev.lockstep.disk.state.InvalidConfiguration;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Reads a hand-written TOML file: the configuration of a node, or the hooks.
public final class TomlFile {
    /// Matches either a whole TOML string or comment, or a single non-ASCII character outside of strings and
    /// comments. The group `kept` captures the string or comment (see "String" in the TOML 1.0 specification). The
    /// group `line` captures a comment that begins its line.
    private static final Pattern TOKEN = Pattern.compile(
            "(?<kept>\"{3}(?:[^\"\\\\]++|\\\\(?s:.)|\"(?!\"\"))*+\"{3,5}|'{3}(?s:.*?)'{3,5}"
                    + "|\"(?:[^\"\\\\\\n]++|\\\\.)*+\"|'[^'\\n]*+'|(?<line>(?<![^\\n])#[^\\r\\n]*+)|#.*+)|[^\\x00-\\x7f]");

    private TomlFile() {}

    /// Reads the file, and replaces no-break spaces outside of strings and comments with ordinary spaces.
    public static String read(Path path) throws IOException {
        return read(path, TomlFile::withOrdinarySpaces);
    }

    /// Like [#read], but empties the lines that are comments. They are most of a configuration file, which every
    /// command reads, and the parser is slow.
    static String readWithoutCommentLines(Path path) throws IOException {
        return read(path, token -> token.group("line") == null ? withOrdinarySpaces(token) : "");
    }

    private static String read(Path path, Function<MatchResult, String> replacement) throws IOException {
        SavedText saved = SavedText.of(Bytes.wrap(Files.readAllBytes(path)));
        return TOKEN.matcher(saved.text()).replaceAll(token -> Matcher.quoteReplacement(replacement.apply(token)));
    }

    private static String withOrdinarySpaces(MatchResult token) {
        return token.group("kept") == null ? SavedText.withOrdinarySpaces(token.group()) : token.group();
    }

    /// Rejects values with bytes that are not valid UTF-8, because such a value could create a folder with a garbled
    /// name. Comments may contain such bytes.
    public static void requireDecoded(Path path, Collection<String> values) throws InvalidConfiguration {
        for (String value : values) {
            if (value.indexOf(SavedText.REPLACEMENT) >= 0) {
                throw new InvalidConfiguration(path + ": cannot determine the character encoding of \"" + value
                        + "\"; save the file as UTF-8");
            }
        }
    }
}

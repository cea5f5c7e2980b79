package dev.lockstep.history.edit;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.SavedText;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/// A text file, split into its lines and the style in which an editor saved it. Two files that differ only in their
/// line endings or byte order marks have equal lines.
///
/// @param lines the lines without their endings. Each character stands for one byte, so that any encoding that is
///     based on ASCII is preserved. UTF-16 is converted to UTF-8 first
record TextLines(List<String> lines, Style style) {
    private static final String MARK = "\u00ef\u00bb\u00bf";
    private static final Pattern LONE_LINE_FEED = Pattern.compile("(?<!\r)\n");

    enum Encoding {
        ASCII,
        UTF_8,
        /// Any other encoding that is based on ASCII, such as Windows-1252.
        LEGACY,
        UTF_16LE,
        UTF_16BE;

        private Optional<Charset> wide() {
            return switch (this) {
                case UTF_16LE -> Optional.of(StandardCharsets.UTF_16LE);
                case UTF_16BE -> Optional.of(StandardCharsets.UTF_16BE);
                case ASCII, UTF_8, LEGACY -> Optional.empty();
            };
        }
    }

    /// @param isMarked whether the file begins with a byte order mark
    /// @param isEnded whether the last line has a line ending
    record Style(Encoding encoding, boolean isMarked, String lineEnding, boolean isEnded) {
        /// Merges each property separately: a side that has changed a property wins.
        static Style merged(Style base, Style ours, Style theirs) throws MergedText.Impossible {
            Set<Encoding> used = EnumSet.of(ours.encoding, theirs.encoding);
            used.remove(Encoding.ASCII);
            if (used.contains(Encoding.LEGACY) && (used.size() > 1 || ours.isMarked || theirs.isMarked)) {
                throw new MergedText.Impossible("the two versions have different character encodings");
            }
            Encoding encoding = changed(base.encoding, ours.encoding, theirs.encoding);
            return new Style(
                    encoding,
                    encoding.wide().isPresent() || changed(base.isMarked, ours.isMarked, theirs.isMarked),
                    changed(base.lineEnding, ours.lineEnding, theirs.lineEnding),
                    changed(base.isEnded, ours.isEnded, theirs.isEnded));
        }

        private static <T> T changed(T base, T ours, T theirs) {
            return ours.equals(base) ? theirs : ours;
        }
    }

    static TextLines of(Bytes file) throws MergedText.Impossible {
        MergedText.requireFewLines(file);
        SavedText.Decoded decoded = SavedText.Decoded.of(file, StandardCharsets.UTF_8);
        Encoding encoding = encoding(decoded);
        boolean isMarked = decoded.isMarked();
        String body = new String(decoded.utf8().unsafeArray(), StandardCharsets.ISO_8859_1);
        if (body.contains("\0") || !encoded(body, encoding, isMarked).equals(file)) {
            throw new MergedText.Impossible("it is not a text file");
        }
        // With mixed line endings, each carriage return remains a part of its line.
        String ending = body.contains("\r\n") && !LONE_LINE_FEED.matcher(body).find() ? "\r\n" : "\n";
        List<String> lines = List.of(body.split(ending, -1));
        boolean isEnded = lines.getLast().isEmpty();
        return new TextLines(
                isEnded ? lines.subList(0, lines.size() - 1) : lines, new Style(encoding, isMarked, ending, isEnded));
    }

    private static Encoding encoding(SavedText.Decoded decoded) {
        if (!decoded.charset().equals(StandardCharsets.UTF_8)) {
            return decoded.charset().equals(StandardCharsets.UTF_16LE) ? Encoding.UTF_16LE : Encoding.UTF_16BE;
        }
        String text = decoded.utf8().toUtf8();
        if (!Bytes.utf8(text).equals(decoded.utf8())) {
            return Encoding.LEGACY;
        }
        return !decoded.isMarked() && text.length() == decoded.utf8().size() ? Encoding.ASCII : Encoding.UTF_8;
    }

    boolean isMixed() {
        return style.lineEnding().equals("\n") && lines.stream().anyMatch(line -> line.endsWith("\r"));
    }

    /// Returns the same text with each carriage return as a part of its line, as in a text with mixed line
    /// endings.
    TextLines withReturnsInLines() {
        if (style.lineEnding().equals("\n")) {
            return this;
        }
        int ended = style.isEnded() ? lines.size() : lines.size() - 1;
        return new TextLines(
                IntStream.range(0, lines.size())
                        .mapToObj(i -> i < ended ? lines.get(i) + "\r" : lines.get(i))
                        .toList(),
                new Style(style.encoding(), style.isMarked(), "\n", style.isEnded()));
    }

    Bytes bytes() {
        String last = style.isEnded() && !lines.isEmpty() ? style.lineEnding() : "";
        return encoded(String.join(style.lineEnding(), lines) + last, style.encoding(), style.isMarked());
    }

    private static Bytes encoded(String body, Encoding encoding, boolean isMarked) {
        Bytes narrow = Bytes.wrap((isMarked ? MARK + body : body).getBytes(StandardCharsets.ISO_8859_1));
        return encoding.wide()
                .map(wide -> Bytes.wrap(narrow.toUtf8().getBytes(wide)))
                .orElse(narrow);
    }
}

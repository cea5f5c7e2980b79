package dev.lockstep.cluster.members.setup;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.SavedText;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The text of a secret file: one secret in each line, and comments.
///
/// Configuration management puts the same comment into every file, so a comment is public and must never count as a
/// secret.
final class SecretFile {
    private static final Pattern COMMENT_START = Pattern.compile("#|;|//");
    private static final Pattern SPACE = Pattern.compile("(?U)\\s");
    private static final Pattern TRAILING_COMMENT = Pattern.compile("\\s(#|;|//)");
    /// Three words in a row; or a comment without spaces, such as `#managed-by-puppet`.
    private static final Pattern PROSE =
            Pattern.compile("\\p{L}{2}[,:;.]?\\s+\\p{L}++[,:;.]?\\s+\\p{L}{2}|^(#|;|//)[\\p{L}\\p{Punct}]*+$");

    /// A line that is neither empty nor a comment.
    ///
    /// @param number  from 1
    /// @param text    as a clean file would have it
    /// @param literal with no-break spaces, and decoded as UTF-8 in any case; 1.0.0 knows only this form
    record Line(int number, String text, String literal) {
        Stream<String> forms() {
            return Stream.of(text, literal).distinct();
        }
    }

    private final List<Line> secrets = new ArrayList<>();
    private boolean hasComments;

    SecretFile(Bytes saved) {
        List<String> texts = SavedText.of(saved).lines();
        List<String> literals =
                SavedText.utf8(saved).toUtf8().lines().map(String::strip).toList();
        for (int i = 0; i < texts.size(); i++) {
            Line line = new Line(i + 1, texts.get(i), literals.get(i));
            if (line.forms().noneMatch(SecretFile::isComment)) {
                secrets.add(line);
            } else {
                hasComments |= !line.text().isEmpty();
            }
        }
    }

    private static boolean isComment(String line) {
        return (COMMENT_START.matcher(line).lookingAt() && SPACE.matcher(line).find())
                || line.codePoints().noneMatch(Character::isLetterOrDigit);
    }

    List<Line> secrets() {
        return secrets;
    }

    boolean hasOnlyComments() {
        return hasComments && secrets.isEmpty();
    }

    /// Lines that count as secrets although their author may not have meant that. Their text is never included.
    List<String> doubts() {
        List<String> doubts = new ArrayList<>();
        for (Line line : secrets) {
            if (TRAILING_COMMENT.matcher(line.text()).find()) {
                doubts.add("line " + line.number() + " seems to end with a comment, but the whole line is the secret");
            } else if (PROSE.matcher(line.text()).find()) {
                doubts.add("line " + line.number()
                        + " looks like prose, but counts as a secret: whoever knows that text can become a member");
            }
        }
        return doubts;
    }
}

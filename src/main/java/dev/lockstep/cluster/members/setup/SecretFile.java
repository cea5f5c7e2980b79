package dev.lockstep.cluster.members.setup;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.SavedText;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The parsed text of a secret file, which contains one secret per line and may contain comments.
///
/// Configuration management tools put the same well-known comment into every file. A comment is therefore easy to
/// guess, and must never count as a secret.
final class SecretFile {
    private static final Pattern COMMENT_START = Pattern.compile("#|;|//");
    private static final Pattern SPACE = Pattern.compile("(?U)\\s");
    private static final Pattern TRAILING_COMMENT = Pattern.compile("\\s(#|;|//)");
    /// Matches text that looks like prose: three consecutive words, or a comment without spaces such as
    /// `#managed-by-puppet`.
    private static final Pattern PROSE =
            Pattern.compile("\\p{L}{2}[,:;.]?\\s+\\p{L}++[,:;.]?\\s+\\p{L}{2}|^(#|;|//)[\\p{L}\\p{Punct}]*+$");

    /// A line that is neither empty nor a comment.
    ///
    /// @param number the line number, beginning at 1
    /// @param text the normalized text of the line
    /// @param literal the line as version 1.0.0 reads it: with no-break spaces and zero-width characters preserved
    record Line(int number, String text, String literal) {
        Stream<String> forms() {
            return Stream.of(text, literal).distinct();
        }
    }

    private final List<Line> secrets = new ArrayList<>();
    private boolean hasComments;

    SecretFile(Bytes saved) {
        List<String> lines = SavedText.of(saved).text().lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            String literal = lines.get(i);
            Line line = new Line(i + 1, SavedText.withOrdinarySpaces(literal).strip(), literal.strip());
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

    /// Returns a warning for each line that is used as a secret, but looks like prose or seems to end with a
    /// comment. The warnings never include the text of the line.
    List<String> doubts() {
        List<String> doubts = new ArrayList<>();
        for (Line line : secrets) {
            if (TRAILING_COMMENT.matcher(line.text()).find()) {
                doubts.add("line " + line.number() + " seems to end with a comment, but the whole line is the secret");
            } else if (PROSE.matcher(line.text()).find()) {
                doubts.add("line " + line.number()
                        + " looks like prose, but counts as a secret: anyone who knows that text can join the cluster");
            }
        }
        return doubts;
    }
}

package dev.lockstep.disk.ignore;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Escaped;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.SavedText;
import dev.lockstep.base.model.naming.ConflictMark;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.eclipse.jgit.ignore.FastIgnoreRule;
import org.jspecify.annotations.Nullable;

/// The rules of a `.lockstepignore`, in the syntax of gitignore(5). Immutable.
///
/// Rules and names are compared as bytes, as git does: `?` matches one byte, and no encoding is assumed. Names
/// that are not valid UTF-8 are matched like others.
///
/// @see <a href="https://git-scm.com/docs/gitignore">gitignore(5)</a>
public final class IgnoreRules implements IgnoredPaths {
    /// The file in the folder's root that contains the rules. It is replicated and can never be ignored.
    public static final Name FILE = Change.Release.RULES_FILE;

    public static final int BYTES_MAX = 32 << 10;
    public static final IgnoreRules NONE = new IgnoreRules(List.of(), List.of());

    /// The matcher's time grows exponentially with the number of asterisks in one path component.
    static final int ASTERISKS_MAX = 3;

    static final int RULES_MAX = 1000;
    private static final int ANY_DEPTH_MAX = 4;
    private static final Pattern SLASH = Pattern.compile("/");
    /// From the first bracket to the last one, or to the end.
    private static final Pattern CLASSES = Pattern.compile("\\[(.*]|.*)", Pattern.DOTALL);

    private static final Pattern NOT_LITERAL = Pattern.compile("[^A-Za-z0-9._~-]");

    private final List<Rule> rules;
    private final List<String> problems;
    /// Files come a directory at a time.
    private volatile Directory last = new Directory(RelativePath.ROOT, "", null);

    /// @param way      the path as rules see it, with a final slash
    /// @param ignoring the rule that ignores the directory or one above it
    private record Directory(
            RelativePath path, String way, @Nullable Rule ignoring) {}

    /// A valid line.
    ///
    /// @param line number of the line, from 1
    /// @param text one character for each byte
    /// @param literal is in every path that matches; looking for it is much faster than the matcher
    record Rule(int line, String text, FastIgnoreRule matcher, String literal) {
        Rule(int line, String text) {
            this(line, text, new FastIgnoreRule(text), literal(text));
        }

        private static String literal(String text) {
            String plain = text.contains("\\") ? "" : CLASSES.matcher(text).replaceFirst("*");
            return Stream.of(NOT_LITERAL.split(plain))
                    .max(Comparator.comparingInt(String::length))
                    .orElse("");
        }

        Bytes bytes() {
            return Bytes.wrap(text.getBytes(StandardCharsets.ISO_8859_1));
        }

        /// No-break spaces at the end of a line are ignored, like ordinary ones. The line also stays a rule as it is
        /// written, because a name may end with one.
        Optional<Rule> withoutInvisibleEnd() {
            String decoded = bytes().toUtf8();
            int end = decoded.length();
            while (end > 0
                    && SavedText.withOrdinarySpaces(decoded.substring(end - 1, end))
                            .matches(" ?")) {
                end--;
            }
            String removed = decoded.substring(end);
            String rest = text.substring(0, text.length() - Bytes.utf8(removed).size());
            return SavedText.invisibleCharacter(removed).isEmpty() || rest.endsWith("\\")
                    ? Optional.empty()
                    : Optional.of(new Rule(line, rest))
                            .filter(rule -> !rule.matcher().isEmpty());
        }

        /// @param path one character for each byte
        boolean matches(String path, boolean isDirectory) {
            return path.contains(literal) && matcher.isMatch(path, isDirectory, true);
        }

        boolean ignores() {
            return matcher.getResult();
        }
    }

    /// The rule that decides about a path.
    ///
    /// @param line number of the line, from 1
    /// @param text of the line, to show to the user
    public record Decision(int line, String text, boolean isIgnored) {}

    private IgnoreRules(List<Rule> rules, List<String> problems) {
        this.rules = List.copyOf(rules);
        this.problems = List.copyOf(problems);
    }

    /// Reads a file with rules in the root.
    ///
    /// @return empty if there is no file; at most one byte more than the limit
    public static Bytes read(FolderRoot root, Name name) throws IOException {
        RelativePath path = RelativePath.ROOT.child(name);
        Stamp stamp = root.stat(path);
        if (stamp == null || stamp.kind() != Kind.FILE) {
            return Bytes.EMPTY;
        }
        try (FileHandle file = root.openRead(path)) {
            ByteBuffer target = ByteBuffer.allocate(BYTES_MAX + 1);
            while (target.hasRemaining() && file.read(target, target.position()) > 0) {
                // Continue with the rest.
            }
            return Bytes.copyOf(target.flip());
        }
    }

    /// Skips invalid lines and reports them in [#problems].
    ///
    /// @param text the whole file; rules of a file with more than [#BYTES_MAX] are ignored
    public static IgnoreRules parse(Bytes text) {
        if (text.size() > BYTES_MAX) {
            return tooLarge();
        }
        String content = new String(SavedText.utf8(text).unsafeArray(), StandardCharsets.ISO_8859_1);
        List<Rule> rules = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        int line = 0;
        for (String raw : content.split(content.contains("\n") ? "\n" : "\r", -1)) {
            line++;
            String pattern = raw.endsWith("\r") ? raw.substring(0, raw.length() - 1) : raw;
            if (pattern.isBlank() || pattern.startsWith("#")) {
                continue;
            }
            Rule rule = new Rule(line, pattern);
            if (isTooHard(pattern)) {
                problems.add("line " + line + " has too many asterisks and is no rule");
            } else if (rule.matcher().isEmpty()) {
                problems.add("line " + line + " is no rule: " + shown(rule.bytes()));
            } else if (rules.size() >= RULES_MAX) {
                problems.add("line " + line + " and the following are left out: more than " + RULES_MAX + " rules");
                break;
            } else {
                rules.add(rule);
                rule.withoutInvisibleEnd().ifPresent(rules::add);
            }
        }
        return new IgnoreRules(rules, problems);
    }

    /// The empty rules of a file that is too large.
    public static IgnoreRules tooLarge() {
        return new IgnoreRules(List.of(), List.of("holds more than " + BYTES_MAX + " bytes: none of its rules counts"));
    }

    private static boolean isTooHard(String pattern) {
        int anyDepth = 0;
        for (String part : SLASH.split(pattern)) {
            long asterisks = part.chars().filter(c -> c == '*').count();
            if (part.equals("**")) {
                anyDepth++;
            } else if (asterisks > ASTERISKS_MAX) {
                return true;
            }
        }
        return anyDepth > ANY_DEPTH_MAX;
    }

    /// Problems of the file, to show to the user.
    public List<String> problems() {
        return problems;
    }

    @Override
    public boolean isAny() {
        return !rules.isEmpty();
    }

    /// Whether a rule names a path, and not only a name at any depth: it has a slash before its end.
    public boolean isAnyAnchored() {
        return rules.stream()
                .map(rule -> rule.text().strip())
                .anyMatch(text -> text.lastIndexOf('/', text.length() - 2) >= 0);
    }

    List<Rule> rules() {
        return rules;
    }

    /// As with git, nothing below an ignored directory can be excepted. A conflict copy is ignored if and only if
    /// its original is; otherwise the copies of an excepted file would be lost.
    @Override
    public boolean isIgnored(RelativePath path, boolean isDirectory) {
        Rule rule = deciding(path, isDirectory);
        return rule != null && rule.ignores();
    }

    /// Like [#isIgnored], with the deciding line; empty if no rule matches the path.
    public Optional<Decision> decide(RelativePath path, boolean isDirectory) {
        return Optional.ofNullable(deciding(path, isDirectory))
                .map(rule -> new Decision(rule.line(), shown(rule.bytes()), rule.ignores()));
    }

    /// A rule as written in the file, to show to the user.
    static String shown(Bytes rule) {
        return Escaped.of(rule).replace("\\x5c", "\\");
    }

    private @Nullable Rule deciding(RelativePath path, boolean isDirectory) {
        if (rules.isEmpty()
                || path.isRoot()
                || (path.depth() == 1 && path.name().equals(FILE))) {
            return null;
        }
        Directory above = directory(path.parent());
        return above.ignoring() != null
                ? above.ignoring()
                : matching(above.way() + ConflictMark.wanted(path.name()), isDirectory);
    }

    private Directory directory(RelativePath path) {
        Directory known = last;
        if (known.path().equals(path)) {
            return known;
        }
        StringBuilder way = new StringBuilder();
        Rule ignoring = null;
        for (int depth = 0; depth < path.depth() && ignoring == null; depth++) {
            Rule rule = matching(
                    way.append(ConflictMark.wanted(path.names().get(depth))).toString(), true);
            ignoring = rule != null && rule.ignores() ? rule : null;
            way.append('/');
        }
        known = new Directory(path, way.toString(), ignoring);
        last = known;
        return known;
    }

    /// The last matching rule decides.
    private @Nullable Rule matching(String path, boolean isDirectory) {
        for (Rule rule : rules.reversed()) {
            if (rule.matches(path, isDirectory)) {
                return rule;
            }
        }
        return null;
    }
}

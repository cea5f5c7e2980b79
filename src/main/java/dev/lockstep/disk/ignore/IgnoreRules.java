package dev.lockstep.disk.ignore;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Escaped;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.SavedText;
import dev.lockstep.base.model.naming.ConflictName;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.eclipse.jgit.ignore.FastIgnoreRule;
import org.jspecify.annotations.Nullable;

/// The rules of a `.lockstepignore` file, in the syntax of gitignore(5). Immutable.
///
/// Rules and names are compared as bytes, as git does: `?` matches one byte, and no encoding is assumed. Names
/// that are not valid UTF-8 are matched like others.
///
/// @see <a href="https://git-scm.com/docs/gitignore">gitignore(5)</a>
public final class IgnoreRules implements IgnoredPaths {
    /// The file in the folder's root that contains the rules. It is replicated and can never be ignored.
    public static final Name FILE = Change.Release.RULES_FILE;

    public static final int BYTES_MAX = 32 << 10;
    public static final IgnoreRules NONE = new IgnoreRules(List.of(), List.of(), false);

    /// The maximum number of asterisks in one path component. The matching time grows exponentially with this
    /// number.
    static final int ASTERISKS_MAX = 3;

    static final int RULES_MAX = 1000;
    private static final int ANY_DEPTH_MAX = 4;
    private static final Pattern SLASH = Pattern.compile("/");
    /// Matches the character classes of a rule: the text from the first `[` to the last `]`, or to the end if
    /// there is no `]`.
    private static final Pattern CLASSES = Pattern.compile("\\[(.*]|.*)", Pattern.DOTALL);

    private static final Pattern NOT_LITERAL = Pattern.compile("[^A-Za-z0-9._~-]");

    private final List<Rule> rules;
    private final List<String> problems;
    private final boolean isIncomplete;
    /// Caches the result for the most recent directory, because callers check files one directory at a time.
    private volatile Directory last = new Directory(RelativePath.ROOT, "", null);

    /// The cached result of matching the ignore rules against one directory.
    ///
    /// @param way the path that the rules are matched against, with a trailing slash
    /// @param ignoring the rule that ignores this directory or one of its ancestors; null if there is no such
    ///     rule
    private record Directory(
            RelativePath path, String way, @Nullable Rule ignoring) {}

    /// A valid line of the rules file.
    ///
    /// @param line the line number, starting at 1
    /// @param text the text of the line, with one character for each byte
    /// @param literal a substring that every matching path contains; searching for it is much faster than running
    ///     the matcher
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

        /// Returns a copy of this rule without trailing no-break spaces or invisible characters. Returns
        /// empty if the rule does not end with such characters. Both the copy and the original rule are
        /// applied, because the character may be either a pasting mistake or a real part of a file name.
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

        /// @param path the path to match, with one character for each byte
        boolean matches(String path, boolean isDirectory) {
            return path.contains(literal) && matcher.isMatch(path, isDirectory, true);
        }

        boolean ignores() {
            return matcher.getResult();
        }
    }

    /// The rule that decides whether a path is ignored.
    ///
    /// @param line the line number, starting at 1
    /// @param text the text of the line, for display
    public record Decision(int line, String text, boolean isIgnored) {}

    private IgnoreRules(List<Rule> rules, List<String> problems, boolean isIncomplete) {
        this.rules = List.copyOf(rules);
        this.problems = List.copyOf(problems);
        this.isIncomplete = isIncomplete;
    }

    /// Reads a rules file from the root of the folder.
    ///
    /// @return no bytes if the file does not exist; a file that is too large is truncated to the limit plus one
    ///     byte
    public static Bytes read(FolderRoot root, Name name) throws IOException {
        RelativePath path = RelativePath.ROOT.child(name);
        Stamp stamp = root.stat(path);
        if (stamp == null || stamp.kind() != Kind.FILE) {
            return Bytes.EMPTY;
        }
        try (FileHandle file = root.openRead(path)) {
            ByteBuffer target = ByteBuffer.allocate(BYTES_MAX + 1);
            while (target.hasRemaining() && file.read(target, target.position()) > 0) {
                // The body is empty, because the loop condition does the reading.
            }
            return Bytes.copyOf(target.flip());
        }
    }

    /// Parses a rules file. Invalid lines are skipped and reported in [#problems].
    ///
    /// @param text the whole file. The lines beyond [#BYTES_MAX] are skipped, but the others still apply, so that
    ///     a growing file never releases the paths that it has kept local
    public static IgnoreRules parse(Bytes text) {
        return parse(text, UnaryOperator.identity());
    }

    /// @param edit changes the result of [#usableLines] before it is parsed, and must keep its line numbers
    public static IgnoreRules parse(Bytes text, UnaryOperator<String> edit) {
        String content = edit.apply(usableLines(text));
        List<Rule> rules = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        boolean isIncomplete = text.size() > BYTES_MAX;
        int line = 0;
        for (String raw : content.split(content.contains("\n") ? "\n" : "\r", -1)) {
            line++;
            String pattern = raw.endsWith("\r") ? raw.substring(0, raw.length() - 1) : raw;
            if (pattern.isBlank() || pattern.startsWith("#")) {
                continue;
            }
            Rule rule = new Rule(line, pattern);
            if (isTooHard(pattern)) {
                problems.add("line " + line + " is skipped because it has too many asterisks");
                isIncomplete |= !pattern.startsWith("!");
            } else if (rule.matcher().isEmpty()) {
                problems.add("line " + line + " is not a valid rule: " + shown(rule.bytes()));
            } else if (rules.size() >= RULES_MAX) {
                problems.add("line " + line + " and all later lines are skipped: the limit is " + RULES_MAX + " rules");
                return new IgnoreRules(rules, problems, true);
            } else {
                rules.add(rule);
                rule.withoutInvisibleEnd().ifPresent(rules::add);
            }
        }
        if (text.size() > BYTES_MAX) {
            problems.add("line " + line + " and all later lines are skipped: the limit is " + BYTES_MAX + " bytes");
        }
        return new IgnoreRules(rules, problems, isIncomplete);
    }

    /// Returns the lines that end within [#BYTES_MAX], with one character for each byte of their UTF-8 form.
    public static String usableLines(Bytes text) {
        boolean isCut = text.size() > BYTES_MAX;
        Bytes usable = isCut ? Bytes.wrap(Arrays.copyOf(text.unsafeArray(), BYTES_MAX)) : text;
        String content = new String(SavedText.utf8(usable).unsafeArray(), StandardCharsets.ISO_8859_1);
        return isCut ? content.substring(0, content.lastIndexOf(content.contains("\n") ? '\n' : '\r') + 1) : content;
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

    /// Returns the problems that were found in the rules file, as messages for the user.
    public List<String> problems() {
        return problems;
    }

    /// Returns whether a line that may exclude files was skipped because of a limit. A path that is not ignored may
    /// then still be meant to stay local.
    public boolean isIncomplete() {
        return isIncomplete;
    }

    @Override
    public boolean isAny() {
        return !rules.isEmpty();
    }

    /// Whether any rule is anchored to the root. A rule is anchored if it has a slash before its last character.
    /// Other rules match a name at any depth.
    public boolean isAnyAnchored() {
        return rules.stream()
                .map(rule -> rule.text().strip())
                .anyMatch(text -> text.lastIndexOf('/', text.length() - 2) >= 0);
    }

    List<Rule> rules() {
        return rules;
    }

    /// Decides whether a path is ignored. As in git, a `!` rule cannot re-include anything below an ignored
    /// directory. A conflict copy is ignored if and only if its original is ignored. Without this special case, a
    /// `!` rule could re-include a file but not its conflict copies, and those copies would be lost.
    @Override
    public boolean isIgnored(RelativePath path, boolean isDirectory) {
        Rule rule = deciding(path, isDirectory);
        return rule != null && rule.ignores();
    }

    /// Like [#isIgnored], but also returns the line of the rule that matched. Returns empty if no rule matches
    /// the path.
    public Optional<Decision> decide(RelativePath path, boolean isDirectory) {
        return Optional.ofNullable(deciding(path, isDirectory))
                .map(rule -> new Decision(rule.line(), shown(rule.bytes()), rule.ignores()));
    }

    /// Formats a rule for display, as it is written in the file.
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
                : matching(above.way() + ConflictName.wanted(path.name()), isDirectory);
    }

    private Directory directory(RelativePath path) {
        Directory known = last;
        if (known.path().equals(path)) {
            return known;
        }
        StringBuilder way = new StringBuilder();
        Rule ignoring = null;
        List<Name> names = path.names();
        for (int depth = 0; depth < path.depth() && ignoring == null; depth++) {
            Rule rule =
                    matching(way.append(ConflictName.wanted(names.get(depth))).toString(), true);
            ignoring = rule != null && rule.ignores() ? rule : null;
            way.append('/');
        }
        known = new Directory(path, way.toString(), ignoring);
        last = known;
        return known;
    }

    /// Returns the last rule that matches the path, because later rules take precedence. Returns null if none
    /// matches.
    private @Nullable Rule matching(String path, boolean isDirectory) {
        for (Rule rule : rules.reversed()) {
            if (rule.matches(path, isDirectory)) {
                return rule;
            }
        }
        return null;
    }
}

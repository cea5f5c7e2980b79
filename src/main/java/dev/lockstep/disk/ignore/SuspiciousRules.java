package dev.lockstep.disk.ignore;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.SavedText;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.DirectoryItem;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.ignore.IgnoreRules.Rule;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.text.Normalizer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/// Finds ignore rules that are valid in gitignore(5) but match nothing, because the author assumed a different
/// syntax or pasted an invisible character. Such a rule is never reinterpreted. It is only reported, together
/// with a suggested correction.
public final class SuspiciousRules {
    private static final int DOUBTS_MAX = 20;
    private static final int CHECKED_EVERY = 256;

    private static final Charset WESTERN = Charset.forName("windows-1252");
    /// Matches trailing spaces, which have no effect in a rule unless a backslash escapes them.
    private static final Pattern TRAILING = Pattern.compile("(?<!\\\\) +$");
    private static final Pattern COMMENT = Pattern.compile("(?<rule>.*\\S)\\s+#(?!\\d).*");
    private static final Pattern QUOTED =
            Pattern.compile("[\"'`\\u00ab\\u2018-\\u201f](?<rule>.+)[\"'`\\u00bb\\u2018-\\u201f]");
    private static final Pattern BRACES = Pattern.compile("(?<before>.*)\\{(?<inside>[^{}]*,[^{}]*)}(?<after>.*)");
    /// Matches an empty or `.` component inside a path. A leading `//` is excluded, because the author probably
    /// meant it as a comment.
    private static final Pattern EMPTY_STEP = Pattern.compile("(?<=[^/])/(\\./|/)+");
    private static final Pattern REGULAR = Pattern.compile("\\^.*|.*\\$|.*\\\\\\..*");
    private static final Pattern BACKSLASH = Pattern.compile(".*\\\\[\\p{L}\\p{N}].*");
    private static final Pattern BETWEEN = Pattern.compile("[\\s,;]+");
    private static final Pattern ACCENTED = Pattern.compile("(.\\p{M}+)+");

    private SuspiciousRules() {}

    /// A suspicious line and its probable meaning.
    ///
    /// @param reason why the line does not match the files that it seems to name
    /// @param right the suggested replacement lines
    /// @param meant rules that match the files that the author probably meant
    /// @param isClear whether the syntax alone proves the mistake. If false, the line is reported only if `meant`
    ///     matches a file
    private record Doubt(Rule rule, String reason, List<String> right, List<Rule> meant, boolean isClear) {
        static Doubt of(Rule rule, String reason, List<String> right, boolean isClear) {
            return new Doubt(rule, reason, right, rules(rule, right), isClear);
        }

        static List<Rule> rules(Rule rule, List<String> texts) {
            return texts.stream()
                    .map(text -> new Rule(
                            rule.line(),
                            new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1)))
                    .toList();
        }
    }

    /// Returns warnings about suspicious rules. The folder is searched first, and a rule that does match a file
    /// is not reported.
    ///
    /// @param patience the time limit of the search; if it expires, the warnings say "may match nothing"
    /// @return one line of text for the user about each reported rule
    public static List<String> find(IgnoreRules rules, FolderRoot root, Duration patience) {
        List<Doubt> doubts = new ArrayList<>();
        for (Rule rule : rules.rules()) {
            if (doubts.size() < DOUBTS_MAX && rule.withoutInvisibleEnd().isEmpty()) {
                doubt(rule, root.location()).ifPresent(doubts::add);
            }
        }
        if (doubts.isEmpty()) {
            return List.of();
        }
        Search search = new Search(rules, root, doubts, System.nanoTime() + patience.toNanos());
        search.run();
        return IntStream.range(0, doubts.size())
                .filter(at -> !search.matching.get(at))
                .filter(at -> doubts.get(at).isClear() || search.missing.get(at))
                .mapToObj(at -> text(doubts.get(at), search.isWhole))
                .toList();
    }

    /// A suggested replacement for a pattern that is probably a mistake.
    ///
    /// @param reason why the pattern does not match the files that it seems to name
    public record Correction(List<String> lines, String reason) {}

    /// Checks only the syntax of one pattern, without searching a folder, and suggests a correction if it finds a
    /// mistake.
    public static Optional<Correction> correction(String pattern) {
        return IgnoreRules.parse(Bytes.utf8(pattern)).rules().stream()
                .filter(rule -> rule.withoutInvisibleEnd().isEmpty())
                .flatMap(rule -> doubt(rule, Path.of("/")).stream())
                .filter(doubt ->
                        doubt.isClear() || SavedText.invisibleCharacter(pattern).isPresent())
                .map(doubt -> new Correction(doubt.right(), doubt.reason()))
                .findFirst();
    }

    private static String text(Doubt doubt, boolean isCertain) {
        String written = IgnoreRules.shown(doubt.rule().bytes());
        String right = IgnoreRules.shown(Bytes.utf8(String.join(" and ", doubt.right())))
                + (doubt.right().size() > 1 ? " on separate lines" : "");
        return (isCertain
                        ? "line " + doubt.rule().line() + " matches nothing here: " + written + "; write "
                        : "line " + doubt.rule().line() + " may match nothing: " + written + "; if so, write ")
                + right + " (" + doubt.reason() + ")";
    }

    // --- common mistakes ---

    private static Optional<Doubt> doubt(Rule rule, Path folder) {
        Bytes bytes = rule.bytes();
        String text = bytes.toUtf8();
        if (!Bytes.utf8(text).equals(bytes)) {
            String western = new String(bytes.unsafeArray(), WESTERN);
            return Optional.of(Doubt.of(rule, "save the file as UTF-8", List.of(western), true));
        }
        if (text.contains("\0")) {
            // Zero bytes indicate UTF-16, which PowerShell's `>>` appends even to a UTF-8 file.
            List<String> narrow = List.of(text.replace("\0", "").strip());
            return Optional.of(Doubt.of(rule, "the line is in UTF-16: save the whole file as UTF-8", narrow, true))
                    .filter(_ -> !narrow.getFirst().isEmpty());
        }
        String sign = text.startsWith("!") ? "!" : "";
        String plain = TRAILING.matcher(text.substring(sign.length())).replaceFirst("");
        return invisible(rule, plain)
                .or(() -> misread(rule, plain, folder))
                .or(() -> several(rule, plain).filter(Doubt::isClear))
                .or(() -> otherLetters(rule, plain))
                .or(() -> several(rule, plain))
                .map(doubt -> sign.isEmpty() ? doubt : excepted(doubt));
    }

    private static Doubt excepted(Doubt doubt) {
        List<String> right = doubt.right().stream().map(line -> "!" + line).toList();
        return new Doubt(doubt.rule(), doubt.reason(), right, doubt.meant(), doubt.isClear());
    }

    /// Detects invisible characters in a rule. Such a character is a certain mistake only at the start of the
    /// rule, because real file names can contain invisible characters but rarely begin with one.
    private static Optional<Doubt> invisible(Rule rule, String text) {
        String ordinary = SavedText.withOrdinarySpaces(text).strip();
        boolean isFirst = SavedText.invisibleCharacter(text.substring(0, Math.min(1, text.length())))
                .isPresent();
        return SavedText.invisibleCharacter(text)
                .filter(_ -> !ordinary.isEmpty() && !ordinary.startsWith("#"))
                .map(character -> Doubt.of(rule, "the pattern contains " + character, List.of(ordinary), isFirst));
    }

    private static Optional<Doubt> misread(Rule rule, String text, Path folder) {
        String own = folder + "/";
        Matcher comment = COMMENT.matcher(text);
        Matcher quoted = QUOTED.matcher(text);
        Matcher braces = BRACES.matcher(text);
        if (!text.equals(text.strip())) {
            return text.strip().startsWith("#") || text.strip().endsWith("\\")
                    ? Optional.empty()
                    : right(rule, "surrounding white space is treated as part of the file name", text.strip(), folder);
        }
        if (comment.matches()) {
            return right(rule, "a comment must be on a separate line", comment.group("rule"), folder);
        }
        if (quoted.matches()) {
            return right(rule, "quotes are treated as part of the file name", quoted.group("rule"), folder);
        }
        if (text.startsWith(own)) {
            return right(
                    rule,
                    "a leading / anchors a pattern at the top of the folder",
                    text.substring(own.length() - 1),
                    folder);
        }
        if (text.startsWith("./")) {
            return right(rule, "a leading / anchors a pattern at the top of the folder", text.substring(1), folder);
        }
        if (EMPTY_STEP.matcher(text).find()) {
            return right(
                    rule,
                    "// and /./ are matched literally",
                    EMPTY_STEP.matcher(text).replaceAll("/"),
                    folder);
        }
        if (braces.matches()) {
            List<String> each = Arrays.stream(braces.group("inside").split(",", -1))
                    .map(one -> braces.group("before") + one.strip() + braces.group("after"))
                    .toList();
            return Optional.of(Doubt.of(rule, "braces are not expanded", each, true));
        }
        if (REGULAR.matcher(text).matches()) {
            String glob = text.replaceFirst("^\\^", "/")
                    .replaceFirst("\\$$", "")
                    .replace(".*", "*")
                    .replace("\\.", ".");
            return right(rule, "regular expressions are not supported", glob, folder);
        }
        return BACKSLASH.matcher(text).matches()
                ? right(rule, "directories must be separated by /, not by a backslash", text.replace('\\', '/'), folder)
                : Optional.empty();
    }

    /// Builds the suggested correction for a suspicious rule. The corrected text is checked again, because it may
    /// contain a second mistake.
    private static Optional<Doubt> right(Rule rule, String reason, String text, Path folder) {
        List<String> right = misread(rule, text, folder)
                .or(() -> several(rule, text).filter(Doubt::isClear))
                .map(Doubt::right)
                .orElse(List.of(text));
        return Optional.of(Doubt.of(rule, reason, right, true));
    }

    /// Detects several patterns on one line. This is not always a mistake, because a single name may also contain
    /// spaces and commas.
    private static Optional<Doubt> several(Rule rule, String text) {
        List<String> parts = Arrays.stream(BETWEEN.split(text))
                .filter(part -> !part.isEmpty())
                .toList();
        long clear = parts.stream()
                .filter(part -> part.endsWith("/") || (part.contains("*") && part.length() > 1))
                .count();
        long anchored = parts.stream().filter(part -> part.startsWith("/")).count();
        return parts.size() < 2 || text.contains("\\")
                ? Optional.empty()
                : Optional.of(Doubt.of(rule, "a line can hold only one pattern", parts, clear > 1 || anchored > 1));
    }

    /// Detects accented letters that may be normalized differently on disk. Unicode can encode many letters in
    /// two ways (NFC and NFD) that look the same.
    private static Optional<Doubt> otherLetters(Rule rule, String text) {
        String composed = Normalizer.normalize(text, Normalizer.Form.NFC);
        String apart = Normalizer.normalize(text, Normalizer.Form.NFD);
        String other = composed.equals(text) ? apart : composed;
        return other.equals(text)
                ? Optional.empty()
                : Optional.of(new Doubt(
                        rule,
                        "the file name and the pattern use different Unicode normalization forms for accents",
                        List.of(ACCENTED.matcher(apart).replaceAll("*")),
                        Doubt.rules(rule, List.of(other)),
                        false));
    }

    // --- search ---

    /// Searches the folder breadth-first, and skips the contents of ignored directories.
    private static final class Search {
        private final IgnoreRules rules;
        private final FolderRoot root;
        private final List<Doubt> doubts;
        private final long deadlineNanos;
        /// Has one bit per suspicious rule. The bit is set if the uncorrected rule matches a file.
        private final BitSet matching = new BitSet();
        /// Has one bit per suspicious rule. The bit is set if the corrected rule would match a file.
        private final BitSet missing = new BitSet();
        private boolean isWhole;

        private Search(IgnoreRules rules, FolderRoot root, List<Doubt> doubts, long deadlineNanos) {
            this.rules = rules;
            this.root = root;
            this.doubts = doubts;
            this.deadlineNanos = deadlineNanos;
        }

        private void run() {
            Deque<RelativePath> directories = new ArrayDeque<>(List.of(RelativePath.ROOT));
            int seen = 0;
            while (!directories.isEmpty()) {
                RelativePath directory = directories.remove();
                for (DirectoryItem item : list(directory)) {
                    if (++seen % CHECKED_EVERY == 0 && System.nanoTime() - deadlineNanos > 0) {
                        return;
                    }
                    RelativePath path = item.isNameable() ? directory.child(item.name()) : RelativePath.ROOT;
                    if (!path.isRoot() && !FolderRoot.isReserved(path)) {
                        boolean isDirectory = item.kind() == Kind.DIRECTORY;
                        compare(path, isDirectory);
                        if (isDirectory && !rules.isIgnored(path, true)) {
                            directories.add(path);
                        }
                    }
                }
            }
            isWhole = true;
        }

        private List<DirectoryItem> list(RelativePath directory) {
            return Io.orElse(() -> root.list(directory), List.of());
        }

        private void compare(RelativePath path, boolean isDirectory) {
            String latin = new String(path.toBytes().unsafeArray(), StandardCharsets.ISO_8859_1);
            for (int at = 0; at < doubts.size(); at++) {
                Doubt doubt = doubts.get(at);
                if (!matching.get(at) && doubt.rule().matches(latin, isDirectory)) {
                    matching.set(at);
                }
                if (!missing.get(at) && doubt.meant().stream().anyMatch(rule -> rule.matches(latin, isDirectory))) {
                    missing.set(at);
                }
            }
        }
    }
}

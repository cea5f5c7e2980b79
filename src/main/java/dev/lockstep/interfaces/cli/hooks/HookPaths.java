package dev.lockstep.interfaces.cli.hooks;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.disk.ignore.IgnoreRules;
import dev.lockstep.disk.ignore.SuspiciousRules;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Finds mistakes in a hook's `paths` setting that would prevent the hook from running.
///
/// @param mounted maps the absolute path of each replicated directory to its path inside the folder. The map is
///     used to suggest a correction if a pattern is an absolute path.
record HookPaths(Map<Path, String> mounted) {
    /// Returns one warning for each mistake in the patterns.
    List<String> problems(List<String> patterns) {
        List<String> problems = new ArrayList<>();
        patterns.forEach(pattern -> problem(pattern).ifPresent(problems::add));
        if (!patterns.isEmpty() && patterns.stream().allMatch(pattern -> pattern.startsWith("!"))) {
            problems.add("the paths setting contains only exceptions (patterns that start with !), so no file matches."
                    + " Add \"*\" as the first pattern");
        }
        return problems;
    }

    private Optional<String> problem(String pattern) {
        if (pattern.isBlank() || pattern.startsWith("#")) {
            return nothing(pattern, "the pattern is empty or a comment; remove it");
        }
        if (List.of(pattern.split("/")).contains("..")) {
            return nothing(pattern, "paths are relative to the top of the folder, and cannot contain ..");
        }
        if (pattern.equals(IgnoreRules.FILE.toString()) || pattern.equals("/" + IgnoreRules.FILE)) {
            return nothing(
                    pattern, "patterns never match .lockstepignore itself; omit the paths setting to watch all files");
        }
        if (pattern.startsWith("./")) {
            return Optional.of("the path " + pattern + " matches nothing; write \"" + pattern.substring(1) + "\"");
        }
        return absolute(pattern)
                .or(() -> IgnoreRules.parse(Bytes.utf8(pattern)).problems().stream()
                        .findFirst()
                        .flatMap(_ -> nothing(pattern, "it is not a valid pattern")))
                .or(() -> SuspiciousRules.correction(pattern)
                        .map(correction -> "the path \"" + pattern
                                + "\" probably matches nothing; write \"" + String.join("\", \"", correction.lines())
                                + "\" ("
                                + correction.reason() + ")"));
    }

    private static Optional<String> nothing(String pattern, String reason) {
        return Optional.of("the path \"" + pattern + "\" matches nothing: " + reason);
    }

    private Optional<String> absolute(String pattern) {
        return mounted.entrySet().stream()
                .filter(mount -> (pattern + "/").startsWith(mount.getKey() + "/"))
                .map(mount -> mount.getValue()
                        + pattern.substring(mount.getKey().toString().length()))
                .map(right -> "paths are relative to the top of the folder, so " + pattern + " matches nothing; "
                        + (right.length() < 2
                                ? "omit the paths setting to watch all files"
                                : "write \"" + right + "\""))
                .findFirst();
    }
}

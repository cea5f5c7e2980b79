package dev.lockstep.interfaces.cli.hooks;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.disk.ignore.DoubtfulRules;
import dev.lockstep.disk.ignore.IgnoreRules;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Finds mistakes in the `paths` of a hook that would keep it from running.
///
/// @param mounted directories whose paths are a mistake in a pattern, with the pattern that is meant
record HookPaths(Map<Path, String> mounted) {
    /// @return one line for each mistake
    List<String> problems(List<String> patterns) {
        List<String> problems = new ArrayList<>();
        patterns.forEach(pattern -> problem(pattern).ifPresent(problems::add));
        if (!patterns.isEmpty() && patterns.stream().allMatch(pattern -> pattern.startsWith("!"))) {
            problems.add("paths has only exceptions, so nothing matches; write \"*\" before them");
        }
        return problems;
    }

    private Optional<String> problem(String pattern) {
        if (pattern.isBlank() || pattern.startsWith("#")) {
            return nothing(pattern, "it is empty or a comment; remove it");
        }
        if (List.of(pattern.split("/")).contains("..")) {
            return nothing(pattern, "paths begin at the top of the folder, and cannot have ..");
        }
        if (pattern.equals(IgnoreRules.FILE.toString()) || pattern.equals("/" + IgnoreRules.FILE)) {
            return nothing(pattern, "no pattern matches that file; leave paths out");
        }
        if (pattern.startsWith("./")) {
            return Optional.of("the path " + pattern + " matches nothing; write \"" + pattern.substring(1) + "\"");
        }
        return absolute(pattern)
                .or(() -> IgnoreRules.parse(Bytes.utf8(pattern)).problems().stream()
                        .findFirst()
                        .flatMap(_ -> nothing(pattern, "it is not a valid pattern")))
                .or(() -> DoubtfulRules.correction(pattern)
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
                .map(right -> "paths begin at the top of the folder, so " + pattern + " matches nothing; "
                        + (right.length() < 2 ? "leave paths out" : "write \"" + right + "\""))
                .findFirst();
    }
}

package dev.lockstep.history.verify;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.Problem;
import java.util.List;

/// A path and its problem, as shown to the user.
///
/// @param code the text of an [ErrorCode]
public record PathProblem(String path, String reason, String code) {
    public PathProblem(String path, String reason) {
        this(path, reason, ErrorCode.OTHER.text());
    }

    public static List<PathProblem> of(List<Problem> found) {
        return found.stream()
                .map(problem -> new PathProblem(
                        problem.path().toString(),
                        problem.reason(),
                        problem.code().text()))
                .toList();
    }
}

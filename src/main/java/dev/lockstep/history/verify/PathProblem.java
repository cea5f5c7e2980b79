package dev.lockstep.history.verify;

import dev.lockstep.base.model.Problem;
import java.util.List;

/// A path and its problem, as shown to the user.
public record PathProblem(String path, String reason) {
    public static List<PathProblem> of(List<Problem> found) {
        return found.stream()
                .map(problem -> new PathProblem(problem.path().toString(), problem.reason()))
                .toList();
    }
}

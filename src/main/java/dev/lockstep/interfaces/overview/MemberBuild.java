package dev.lockstep.interfaces.overview;

import dev.lockstep.base.wire.Wire;
import org.jspecify.annotations.Nullable;

/// The build that a member runs, by its last report.
///
/// @param version null before its first report
/// @param commit  null also if the build does not say it
public record MemberBuild(
        String node, @Nullable String version, @Nullable String commit) {
    static MemberBuild of(String node, Wire.NodeReport report) {
        return new MemberBuild(node, known(report.getVersion()), known(report.getCommit()));
    }

    private static @Nullable String known(String text) {
        return text.isEmpty() ? null : text;
    }
}

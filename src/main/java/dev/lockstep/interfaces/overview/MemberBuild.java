package dev.lockstep.interfaces.overview;

import dev.lockstep.base.wire.Wire;
import org.jspecify.annotations.Nullable;

/// The program version that a member runs, according to its latest report.
///
/// @param version the version number, or null before the member's first report
/// @param commit the Git commit that the program was built from, or null if it is unknown
public record MemberBuild(
        String node, @Nullable String version, @Nullable String commit) {
    static MemberBuild of(String node, Wire.NodeReport report) {
        return new MemberBuild(node, known(report.getVersion()), known(report.getCommit()));
    }

    private static @Nullable String known(String text) {
        return text.isEmpty() ? null : text;
    }
}

package dev.lockstep.interfaces.overview;

import dev.lockstep.base.model.Build;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.interfaces.node.status.Finding;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The state of the cluster, in the form that the API returns.
///
/// @param node the name of the node that answered the request
/// @param now the current time in milliseconds since 1970
/// @param bytes the total size of all files
/// @param tooFewHolders the number of file versions, current and old, that are stored on fewer than a majority of
///     the servers
/// @param isRedundant whether the servers have finished counting, and `tooFewHolders` is 0
/// @param committed the highest commit index that any member reports
public record ClusterView(
        String node,
        String version,
        @Nullable String commit,
        long now,
        String folder,
        long entries,
        long bytes,
        long conflicts,
        long tooFewHolders,
        boolean isRedundant,
        long committed,
        Verdict verdict,
        List<Finding> findings,
        ClusterHistory history,
        List<LargeTransfer> transfers,
        List<OfferedPlace> offeredPlaces,
        List<Row> nodes) {
    /// The placeholder that non-administrators get instead of a text that may contain file names.
    public static final String HIDDEN = "only administrators see this";

    public ClusterView {
        findings = List.copyOf(findings);
        transfers = List.copyOf(transfers);
        offeredPlaces = List.copyOf(offeredPlaces);
        nodes = List.copyOf(nodes);
    }

    /// The state of one member. Most fields come from the member's status report, and are null until the first
    /// report has arrived. The role is null while the member does not respond.
    ///
    /// @param commit the Git commit that the member's program was built from, or null if it is unknown
    /// @param halted whether the member has stopped replicating deletions
    /// @param heard the time of the member's latest report, in milliseconds since 1970
    /// @param behind the number of commits that have not been written to the member's folder
    /// @param watching `all` if inotify reports all changes, or `some` if some changes are found only by rescans
    /// @param placedEntries the number of entries that the member has written to its folder since it started
    public record Row(
            String node,
            String address,
            @Nullable String role,
            boolean votes,
            boolean witness,
            boolean reader,
            boolean halted,
            String tone,
            String why,
            @Nullable String note,
            boolean answers,
            long heard,
            @Nullable String version,
            @Nullable String commit,
            @Nullable Long started,
            @Nullable Long applied,
            @Nullable Long placed,
            @Nullable Long behind,
            @Nullable Integer pending,
            @Nullable Integer toPlace,
            @Nullable Long placedEntries,
            @Nullable Long entries,
            @Nullable Long diskBytes,
            @Nullable Long freeBytes,
            @Nullable Long historyBytes,
            @Nullable String watching,
            @Nullable Integer watchedDirectories,
            @Nullable Integer unsupported) {}

    public List<String> silent() {
        return nodes.stream().filter(row -> !row.answers()).map(Row::node).toList();
    }

    static ClusterView of(ClusterFacts facts) {
        MemberBuild own = MemberBuild.of(facts.node(), OwnReport.BUILD);
        return new ClusterView(
                facts.node(),
                Build.VERSION,
                own.commit(),
                facts.nowMillis(),
                facts.folder(),
                facts.entries(),
                facts.fileBytes(),
                facts.conflicts(),
                facts.tooFewHolders(),
                facts.areAllHeld(),
                facts.committed(),
                Verdict.of(facts),
                ClusterFindings.of(facts).stream().map(FindingDraft::finding).toList(),
                ClusterHistory.of(facts),
                LargeTransfer.of(facts),
                OfferedPlace.of(facts),
                facts.members().stream().map(member -> row(member, facts)).toList());
    }

    private static Row row(MemberFacts member, ClusterFacts facts) {
        MemberCondition condition = MemberCondition.of(member, facts);
        Wire.@Nullable NodeReport told = member.hasReported() ? member.report() : null;
        return new Row(
                member.node(),
                member.address().toString(),
                told == null || !member.isAnswering() ? null : told.getRole(),
                member.votes(),
                facts.isWitness(member),
                facts.isReader(member),
                member.isHalted(),
                condition.tone().text(),
                condition.why(),
                condition.note(),
                member.isAnswering(),
                member.heardMillis(),
                told == null ? null : told.getVersion(),
                told == null ? null : MemberBuild.of(member.node(), told).commit(),
                told == null ? null : told.getStartedMillis(),
                told == null ? null : told.getAppliedIndex(),
                told == null ? null : told.getPlacedIndex(),
                told == null ? null : member.behind(facts.committed()),
                told == null ? null : told.getPending(),
                told == null ? null : told.getToPlace(),
                told == null ? null : told.getPlacedEntries(),
                told == null ? null : told.getEntries(),
                told == null ? null : known(told.getDiskBytes()),
                told == null ? null : known(told.getFreeBytes()),
                told == null ? null : told.getHistoryBytes(),
                told == null ? null : told.getWatchProblem().isEmpty() ? "all" : "some",
                told == null ? null : told.getWatchedDirectories(),
                told == null ? null : told.getUnsupported());
    }

    private static @Nullable Long known(long bytes) {
        return bytes < 0 ? null : bytes;
    }
}

package dev.lockstep.interfaces.overview;

import dev.lockstep.base.model.Build;
import dev.lockstep.base.wire.Wire;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The state of the cluster, as the API returns it.
///
/// @param node      that answered the request
/// @param now       milliseconds since 1970
/// @param bytes     total size of all files
/// @param tooFewHolders contents, current and old, that fewer than a majority of the servers hold
/// @param committed highest commit index that any member reports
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
        long committed,
        Verdict verdict,
        ClusterHistory history,
        List<LargeTransfer> transfers,
        List<OfferedPlace> offeredPlaces,
        List<Row> nodes) {
    /// Replaces a text that may contain the names of files.
    public static final String HIDDEN = "only administrators see this";

    public ClusterView {
        transfers = List.copyOf(transfers);
        offeredPlaces = List.copyOf(offeredPlaces);
        nodes = List.copyOf(nodes);
    }

    /// One member. The fields of its own report are null until the first one has arrived; its role is null while
    /// it does not answer.
    ///
    /// @param commit   that its program was built from; null also if it does not say
    /// @param halted   whether its deletions are halted
    /// @param heard    time of its last report, milliseconds since 1970
    /// @param behind   number of commits that its folder lacks
    /// @param watching `all`, or `some` if only rescans find some changes
    /// @param placedEntries number of entries placed since its start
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
                facts.committed(),
                Verdict.of(facts),
                ClusterHistory.of(facts),
                LargeTransfer.of(facts),
                OfferedPlace.of(facts),
                facts.members().stream().map(member -> row(member, facts)).toList());
    }

    private static Row row(MemberFacts member, ClusterFacts facts) {
        MemberCondition standing = MemberCondition.of(member, facts);
        Wire.@Nullable NodeReport told = member.hasReported() ? member.report() : null;
        return new Row(
                member.node(),
                member.address().toString(),
                told == null || !member.isAnswering() ? null : told.getRole(),
                member.votes(),
                facts.isWitness(member),
                facts.isReader(member),
                member.isHalted(),
                standing.tone().text(),
                standing.why(),
                standing.note(),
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

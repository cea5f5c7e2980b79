package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.kind.LiveFiles;
import dev.lockstep.replication.order.HoldReason;
import dev.lockstep.replication.reconcile.Step;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;

/// Applies the verdict of [LiveFiles] to the groups of changes of one reconciliation plan.
record LiveFileOrder(LiveFiles.Holds holds) {
    /// Adds the held files to `obstacles`. The files of a rename or a deletion are held together.
    void addObstacles(List<List<Step.ProposedChange>> groups, Map<Inode, HoldReason> obstacles) {
        if (holds.held().isEmpty()) {
            return;
        }
        for (List<Step.ProposedChange> group : groups) {
            List<Inode> files = Lineup.files(group);
            boolean isIndivisible = Lineup.hasMove(group) || Lineup.hasDeletion(group);
            Optional<HoldReason> ofGroup = files.stream()
                    .filter(_ -> isIndivisible)
                    .map(holds.held()::get)
                    .filter(Objects::nonNull)
                    .min(Comparator.naturalOrder());
            for (Inode file : files) {
                ofGroup.or(() -> Optional.ofNullable(holds.held().get(file)))
                        .ifPresent(reason -> obstacles.putIfAbsent(file, reason));
            }
        }
    }

    /// Combines the groups that belong in one commit, and those between them, as far as one proposal has space. The
    /// content of a live file comes first, because no change has to precede it.
    List<List<Step.ProposedChange>> join(List<List<Step.ProposedChange>> groups) {
        int[] members = holds.together().isEmpty()
                ? new int[0]
                : IntStream.range(0, groups.size())
                        .filter(at -> Lineup.files(groups.get(at)).stream().anyMatch(holds.together()::contains))
                        .toArray();
        if (members.length < 2) {
            return groups;
        }
        List<List<Step.ProposedChange>> all = new ArrayList<>(groups);
        List<List<Step.ProposedChange>> span = all.subList(members[0], members[members.length - 1] + 1);
        span.sort(Comparator.comparing(group -> !isEditOfLiveFile(group)));
        List<Step.ProposedChange> joined = new ArrayList<>(span.removeFirst());
        while (!span.isEmpty() && joined.size() + span.getFirst().size() <= Proposal.GROUP_MAX) {
            joined.addAll(span.removeFirst());
        }
        span.addFirst(joined);
        return all;
    }

    private static boolean isEditOfLiveFile(List<Step.ProposedChange> group) {
        return group.size() == 1
                && !group.getFirst().isContentInFile()
                && group.getFirst().change().first() instanceof Change.Put put
                && put.entry().isPresent();
    }
}

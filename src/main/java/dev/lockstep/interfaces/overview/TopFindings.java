package dev.lockstep.interfaces.overview;

import dev.lockstep.cluster.members.TopCodec;
import dev.lockstep.disk.owners.TopPermissions;
import dev.lockstep.interfaces.node.status.FindingCode;
import java.util.ArrayList;
import java.util.List;

/// Finds the members whose top directory is more open than that of another member. A witness and a member that
/// runs version 1.2 report no top directory, and are left out.
final class TopFindings {
    private static final int FOR_OTHERS = 07;

    private TopFindings() {}

    private record MemberTop(MemberFacts member, TopPermissions permissions) {
        private boolean isMoreOpenThan(MemberTop other) {
            // Members learn of a switch to numeric owners one after the other.
            return permissions.isByNumber() == other.permissions.isByNumber()
                    && permissions.isMoreOpenThan(other.permissions)
                    && !isMorePrivateThan(other);
        }

        /// A directory of `alice` with mode 700 lets her write, which one of root with mode 755 does not. Only the
        /// second one is reported, because it gives more to everybody.
        private boolean isMorePrivateThan(MemberTop other) {
            return forOthers() != other.forOthers()
                    && (forOthers() & ~other.forOthers()) == 0
                    && other.permissions.isMoreOpenThan(permissions);
        }

        private int forOthers() {
            return permissions.lists().access().mode() & FOR_OTHERS;
        }
    }

    static List<FindingDraft> of(ClusterFacts facts) {
        List<MemberTop> tops = facts.those(member -> member.report().hasTop()).stream()
                .map(member ->
                        new MemberTop(member, TopCodec.decode(member.report().getTop())))
                .toList();
        List<FindingDraft> found = new ArrayList<>();
        for (MemberTop open : tops) {
            tops.stream()
                    .filter(closed -> open.member().isAnswering() && open.isMoreOpenThan(closed))
                    .findFirst()
                    .ifPresent(closed -> found.add(finding(open, closed)));
        }
        return found;
    }

    private static FindingDraft finding(MemberTop open, MemberTop closed) {
        String node = open.member().node();
        String other = closed.member().node();
        FindingDraft draft = new FindingDraft(
                FindingCode.FOLDER_MORE_OPEN,
                "The top directory of the folder is more open on " + node + " than on " + other + ".",
                "It is " + open.permissions().text() + " on " + node + ", and "
                        + closed.permissions().text() + " on " + other
                        + ". Changes of its permissions are not replicated.");
        draft.node = node;
        return draft.advise(
                "Give the directory the same owner and permissions on all servers, with chown, chmod or" + " setfacl.");
    }
}

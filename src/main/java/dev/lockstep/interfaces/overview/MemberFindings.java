package dev.lockstep.interfaces.overview;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.text.Words;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.interfaces.node.status.FindingCode;
import dev.lockstep.interfaces.node.status.NodeStatus;
import dev.lockstep.interfaces.node.status.Severity;
import java.util.ArrayList;
import java.util.List;

/// Finds the problems that one member reports about itself.
final class MemberFindings {
    private static final String RESUMES = " Replication resumes automatically within seconds.";

    private final MemberFacts member;
    private final ClusterFacts facts;
    private final Wire.NodeReport report;
    private final String node;
    private final List<FindingDraft> found = new ArrayList<>();

    private MemberFindings(MemberFacts member, ClusterFacts facts) {
        this.member = member;
        this.facts = facts;
        this.report = member.report();
        this.node = member.node();
    }

    static List<FindingDraft> of(MemberFacts member, ClusterFacts facts) {
        MemberFindings all = new MemberFindings(member, facts);
        all.space();
        all.mounts();
        all.deletions();
        all.delays();
        all.files();
        return all.found;
    }

    private FindingDraft add(FindingCode code, String title, String text) {
        found.add(new FindingDraft(code, title, text));
        found.getLast().node = node;
        return found.getLast();
    }

    /// Adds a finding if the member reports that condition. The member's description becomes its text.
    private void addIfReported(FindingCode code, String title, String step) {
        if (report.containsConditions(code.text())) {
            add(code, title, report.getConditionsOrThrow(code.text()) + ".").advise(step);
        }
    }

    private String there(String command) {
        return new MemberCommands(member, facts).run(command);
    }

    private void space() {
        if (member.isFull() && report.getIsLogPaused()) {
            String text = "The disk " + report.getStateDisk() + " has no space or no inodes left for the log, so "
                    + node + " neither sends nor receives changes.";
            add(FindingCode.DISK_FULL, "The disk of " + node + " is full.", text)
                    .label("disk full", "replication paused")
                    .advise("Free some disk space on " + node + "." + RESUMES);
        } else if (member.isFull()) {
            String entries = MemberCondition.entries(report.getToPlace());
            String text = entries + " cannot be written to " + folderDisk()
                    + ". The other nodes have these entries, and " + node + " still takes part in the cluster.";
            add(FindingCode.DISK_FULL, "The disk of " + node + " is full.", text)
                    .label("disk full", entries + " pending")
                    .advise("Free some disk space on " + node + "." + RESUMES);
        } else if (report.getIsReserveShort()) {
            String free = Words.bytes(report.getStateFreeBytes());
            String text = "The disk " + report.getStateDisk() + " ran out of space or inodes. " + node
                    + " keeps running on its reserve, and " + free + " are free.";
            add(FindingCode.DISK_NEARLY_FULL, "The disk of " + node + " is nearly full.", text)
                    .label("disk nearly full", free + " free")
                    .advise("Free some disk space on " + node + ", or give it a larger disk.");
        } else if (NodeStatus.isNearlyFull(report.getDiskBytes(), report.getFreeBytes())) {
            String free = Words.bytes(report.getFreeBytes());
            String text = facts.isWitness(member)
                    ? " are free on " + folderDisk()
                            + ". While a server is offline, the witness stores new large files, so these files must fit on its disk."
                    : " are free on " + folderDisk()
                            + ", and old versions have already been pruned. The disk will soon be too full for new files.";
            add(FindingCode.DISK_NEARLY_FULL, "The disk of " + node + " is nearly full.", free + text)
                    .label("disk nearly full", free + " free")
                    .advise("Free some disk space on " + node + ", or give it a larger disk.");
        }
        int count = report.getNoRoom();
        if (count > 0) {
            String files = Words.count(count, "file") + " on " + node + (count == 1 ? " is" : " are");
            String text = "A file is not replicated until a majority of the servers can store it. Reason: "
                    + report.getNoRoomReason() + ".";
            add(FindingCode.WAITING_FOR_SPACE, files + " waiting for disk space.", text)
                    .advise("Free some disk space, or move the file out of the folder." + RESUMES);
        }
        addIfReported(
                FindingCode.REVERTED_COPIES_LARGE,
                "The copies of reverted files use a lot of disk space on " + node + ".",
                "Delete the copies that you do not need, or set undone-age (see docs/readers.md).");
    }

    private String folderDisk() {
        return report.getFolderDisk().isEmpty() ? "that disk" : "the disk " + report.getFolderDisk();
    }

    private void mounts() {
        if (!report.getStaleMount().isEmpty()) {
            String title = "An application on " + node + " writes files that are not replicated.";
            add(FindingCode.STALE_MOUNT, title, "Reason: " + report.getStaleMount() + ".")
                    .advise("Save its new files, and restart its pod (see docs/kubernetes.md).");
        }
        int count = report.getLoosePlaces();
        if (count > 0) {
            String title = "A directory added with lockstep place on " + node + " is no longer replicated.";
            String directories = Words.count(count, "directory", "directories");
            add(FindingCode.PLACE_DETACHED, title, "It neither sends nor receives changes.")
                    .label("not replicating " + directories + " added with lockstep place", null)
                    .advise(
                            "To find out which directory is affected and how to fix it, run:",
                            there("sudo lockstep doctor"));
        }
    }

    private void deletions() {
        String restore = there("lockstep resume --restore");
        String mounts = there("findmnt -T " + report.getFolder());
        String delete = there("lockstep resume --deletions");
        String confirm = "If the files were deleted on purpose, confirm the deletion on " + node
                + ". The files are kept in the history.";
        if (member.isHalted() && report.getIsFolderOlder()) {
            String text = "The folder has outdated files. Changes on " + node
                    + " are not replicated until you run one of the following commands.";
            add(FindingCode.FOLDER_RESTORED, "The folder of " + node + " was restored to an older state.", text)
                    .label("deletions halted", "folder restored to an older state")
                    .advise(
                            "To bring the folder up to date and keep its local edits, run this on " + node + ":",
                            restore)
                    .advise(
                            "To roll all nodes back to the older state, run this instead. The newer files are kept in the history.",
                            there("lockstep resume --rollback"));
        } else if (member.isHalted() && report.getMissing() > 0) {
            String title = node + " is missing " + Words.digits(report.getMissing()) + " of its "
                    + Words.count(Math.max(report.getMissing(), report.getEntries()), "file") + ".";
            String text =
                    "Nothing was deleted on the other nodes. The most common cause is a disk that is not mounted.";
            add(FindingCode.DELETIONS_HALTED, title, text)
                    .label("deletions halted", MemberCondition.entries(report.getMissing()) + " missing")
                    .advise("If the files should still exist, mount their disk on " + node + ".", mounts)
                    .advise("If the files are lost, fetch them from the other nodes:", restore)
                    .advise(confirm, delete);
        } else if (member.isHalted()) {
            String text = "Nothing is deleted on the other nodes. Reason: " + report.getDeletionsHalted() + ".";
            FindingDraft draft = add(FindingCode.DELETIONS_HALTED, node + " cannot see part of its folder.", text)
                    .label("deletions halted", report.getDeletionsHalted())
                    .advise("Mount the disk on " + node + ", or move the folder back to its original path.", mounts);
            if (member.haltCode() == ErrorCode.FILES_MISSING) {
                draft.advise(confirm, delete);
            }
        }
    }

    private void delays() {
        if (member.isRefused() && report.getRefused() > report.getNoHolders()) {
            String entries = MemberCondition.entries(report.getRefused()) + " cannot be written";
            String text = "The other nodes have these entries. Reason: " + report.getRefusal() + ".";
            FindingDraft draft = add(FindingCode.UNWRITABLE, entries + " on " + node + ".", text)
                    .label(entries, report.getRefusal());
            String open = report.getConditionsOrDefault(FindingCode.UNWRITABLE.text(), "");
            if (open.isEmpty()) {
                draft.advise("Fix the cause on " + node + "." + RESUMES);
            } else {
                // Whatever the program writes is based on old data, and will conflict.
                draft.severity = Severity.NOW;
                draft.advise(
                        "A program on " + node + " is writing to an old version of " + open + ". Stop or restart it.");
            }
            draft.advise("To list the entries, run:", there("sudo lockstep status"));
        }
        String problem = report.getWatchProblem();
        if (!problem.isEmpty()) {
            String text = "Some changes in its folder are found only by the periodic rescan, so they can take 1 to 10"
                    + " minutes to reach the other nodes.";
            FindingDraft draft = add(FindingCode.WATCH_DEGRADED, node + " detects some changes late.", text)
                    .label("detects some changes late", problem);
            String raise = "Raise the inotify limit on that machine:";
            switch (member.watchCode()) {
                case INOTIFY_INSTANCES -> draft.advise(raise, there("sysctl -w fs.inotify.max_user_instances=1024"));
                case INOTIFY_WATCHES -> draft.advise(raise, there("sysctl -w fs.inotify.max_user_watches=1048576"));
                default -> draft.advise("Reason: " + problem + ".");
            }
        }
        if (facts.isStalled(member)) {
            String duration = Words.duration(member.motion().stillMillis());
            FindingDraft draft = add(
                    FindingCode.STALLED,
                    "Replication is stalled on " + node + ": no data has been transferred for " + duration + ".",
                    "The node is connected, but its file transfers make no progress. A common cause is a tunnel that"
                            + " drops large packets (an MTU problem).");
            draft.since = facts.nowMillis() - member.motion().stillMillis();
            draft.label("replication stalled", "no data transferred for " + duration)
                    .advise("To test its network links, run:", there("sudo lockstep doctor"));
        }
        if (member.hasChangingFiles()) {
            add(
                    FindingCode.FILE_CHANGING,
                    "On " + node + ", " + MemberCondition.changing(report.getChanging()) + ".",
                    "A constantly changing file is replicated when the application stops writing to it. Other files are"
                            + " not delayed. Run lockstep status on " + node + " to see the file names.");
        }
        if (report.getFailingHooksCount() > 0) {
            String names = String.join(", ", report.getFailingHooksList());
            add(FindingCode.HOOK_FAILING, "A hook fails on " + node + ".", "The service keeps retrying " + names + ".")
                    .label("a hook fails", names + "; run lockstep hooks on that server for details")
                    .advise("To see the output of the command, run:", there("sudo lockstep hooks"));
        }
    }

    private void files() {
        addIfReported(
                FindingCode.DATABASE_CONTESTED,
                "A database was written on " + node + " and on another server.",
                "Run its application on one server only (see docs/databases.md).");
        addIfReported(
                FindingCode.DATABASE_NOT_COPIED,
                "A database on " + node + " cannot be copied, so the other servers have old data.",
                "See docs/databases.md.");
        addIfReported(
                FindingCode.DATABASE_UNPROTECTED,
                "A database on " + node + " is not fully protected.",
                "See docs/databases.md.");
        addIfReported(
                FindingCode.UNREADABLE,
                "Some entries on " + node + " cannot be read, and are not replicated.",
                "Fix the cause, or list them in .lockstepignore.");
        addIfReported(
                FindingCode.FOLDER_DAMAGED,
                "The folder of " + node + " has damage that is not repaired.",
                "Start all servers, and run lockstep verify --deep.");
        addIfReported(
                FindingCode.BITS_DROPPED,
                "Some setgid or sticky bits on " + node + " differ from the cluster's.",
                "See docs/owner.md.");
        addIfReported(
                FindingCode.OWNERS_NOT_SET,
                "Some owners or permissions cannot be applied on " + node + ".",
                "See docs/owner.md.");
        addIfReported(FindingCode.NO_LEASES, node + " cannot detect all open files.", "See docs/open-files.md.");
        addIfReported(
                FindingCode.CHANGES_REVERTED,
                node + " has reverted local changes.",
                "Run lockstep journal to find the undone versions. If the node is a reader, make changes on a server,"
                        + " or list these files in .lockstepignore.");
    }
}

package dev.lockstep.interfaces.overview;

import dev.lockstep.base.wire.Wire;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A one-sentence summary of the state of the cluster, with the recommended steps. The verdict is computed from
/// [ClusterFacts] alone.
///
/// @param kind a machine-readable name for the situation
/// @param node the affected node, or null if no node or several nodes are affected
/// @param since when the situation began, in milliseconds since 1970, or null if the time is irrelevant
/// @param when a sentence that says how urgent the steps are, or null if no action is needed
/// @param warning a warning against a harmful action, or null
/// @param done how many of the `total` changes have been processed, or null if no progress bar is to be shown
/// @param also the less urgent findings, with one sentence for each
public record Verdict(
        String kind,
        String tone,
        @Nullable String node,
        @Nullable Long since,
        String title,
        @Nullable String when,
        String text,
        List<Advice> steps,
        @Nullable String warning,
        @Nullable Long done,
        @Nullable Long total,
        List<String> also) {
    private static final String RESUME = "lockstep resume --deletions";
    private static final long RESTART_MILLIS = 10_000;
    private static final long JUST_MILLIS = 600_000;
    private static final long SAME_MOMENT_MILLIS = 3_000;
    private static final int BURST_MIN = 10_000;

    public Verdict {
        steps = List.copyOf(steps);
        also = List.copyOf(also);
    }

    /// One recommended step.
    ///
    /// @param command a shell command that the user can copy, or null
    /// @param page the dashboard page on which the user can perform the step, or null
    public record Advice(
            String text, @Nullable String command, @Nullable String page) {
        static Advice of(String text) {
            return new Advice(text, null, null);
        }
    }

    static Verdict of(ClusterFacts all) {
        ClusterFacts facts = all.present();
        List<Finding> found = new ArrayList<>();
        String misfit = facts.hasMajority() ? "version" : "minority";
        facts.misfits()
                .forEach(why -> found.add(new Finding(
                        misfit,
                        Severity.NOW,
                        why + ".",
                        "The two nodes do not exchange data until the upgrade is done. No data is lost.")));
        if (facts.voters() == 0) {
            found.add(new Finding(
                    "behind",
                    Severity.BUSY,
                    facts.node() + " is joining the cluster.",
                    "The node has not received the list of members yet. If this persists, check its log."));
        } else if (!facts.hasMajority()) {
            found.add(
                    facts.voters() == 2
                                    && facts.answeringVoters() == 1
                                    && facts.witness().isEmpty()
                            ? oneOfTwo(facts)
                            : minority(facts));
        } else {
            silent(facts, found);
        }
        found.addAll(SetupFindings.of(facts));
        found.addAll(StorageFindings.of(facts));
        facts.those(member -> member.isAnswering() && member.report().getContestedDatabases() > 0)
                .forEach(member -> found.add(contested(member, facts)));
        facts.those(MemberFacts::hasLoosePlace).forEach(member -> found.add(loose(member, facts)));
        facts.those(MemberFacts::isHalted).forEach(member -> found.add(halted(member, facts)));
        facts.those(member -> member.isRefused()
                        && member.report().getRefused() > member.report().getNoHolders())
                .forEach(member -> found.add(refused(member)));
        facts.those(MemberFacts::hasWatchProblem).forEach(member -> found.add(hasWatchProblem(member, facts)));
        facts.those(facts::isStalled).forEach(member -> found.add(stalled(member, facts)));
        working(facts, found);
        facts.those(MemberFacts::hasChangingFiles).forEach(member -> found.add(changing(member)));
        found.add(calm(facts));
        // The sort is stable, so the finding that was added first wins among equally urgent findings.
        found.sort(Comparator.comparing((Finding draft) -> draft.tone).reversed());
        List<String> also = new ArrayList<>();
        found.stream().skip(1).filter(draft -> draft.tone != Severity.OK).forEach(draft -> also.add(draft.title));
        if (!all.readers().isEmpty()) {
            also.add(readers(all));
        }
        facts.those(member -> member.report().getDatabaseWarnings() > 0)
                .forEach(member -> also.add("A database on " + member.node()
                        + " is not fully protected. Run lockstep status there for its name."));
        if (facts.conflicts() > 0) {
            also.add(Words.count(facts.conflicts(), "file")
                    + (facts.conflicts() == 1 ? " was" : " were")
                    + " changed on two nodes at the same time.");
        }
        return found.getFirst().verdict(also);
    }

    private static String readers(ClusterFacts facts) {
        int answering = facts.those(member -> facts.isReader(member) && member.isAnswering())
                .size();
        int all = facts.readers().size();
        return answering == all
                ? Words.count(all, "reader") + (all == 1 ? " receives" : " receive") + " the folder."
                : answering + " of " + Words.count(all, "reader") + (answering == 1 ? " is" : " are")
                        + " online. Offline readers catch up when they reconnect.";
    }

    // --- members that do not respond ---

    private static Finding oneOfTwo(ClusterFacts facts) {
        MemberFacts away =
                facts.those(member -> member.votes() && !member.isAnswering()).getFirst();
        Finding draft = new Finding(
                "minority",
                Severity.LATER,
                away.node() + " is offline. You can keep working, and your changes are replicated when it returns.",
                "Until then, new files are stored only on this server, and the history, hooks and HTTP uploads are"
                        + " paused.");
        draft.when = "Bring it back online soon.";
        draft.node = away.node();
        draft.since = away.heardMillis();
        draft.steps.add(
                start("Check that the machine is running and reachable. If it is, start Lockstep on it", away, facts));
        return draft.advise(
                "If the machine will be offline for weeks, continue with one server (see docs/two-servers.md).");
    }

    private static Finding minority(ClusterFacts facts) {
        int answering = facts.answeringVoters();
        int lacking = facts.majority() - answering;
        List<MemberFacts> silent = facts.those(member -> member.votes() && !member.isAnswering());
        Finding draft = new Finding(
                "minority",
                Severity.NOW,
                "Replication is paused: " + answering + " of " + facts.voters() + " nodes "
                        + (answering == 1 ? "is" : "are") + " reachable, but " + facts.majority() + " are needed.",
                "You can read and save files on every node as usual. New changes are committed as soon as "
                        + Words.number(lacking) + " more " + (lacking == 1 ? "node is" : "nodes are")
                        + " reachable. No data is lost.");
        draft.when = "Act now.";
        draft.since = silent.stream().mapToLong(MemberFacts::heardMillis).max().orElse(facts.nowMillis());
        long first = silent.stream().mapToLong(MemberFacts::heardMillis).min().orElse(0);
        if (silent.size() > 1 && draft.since - first < SAME_MOMENT_MILLIS) {
            draft.advise(Words.list(names(silent)) + " stopped responding at the same time. Check the network first.");
        }
        String which = silent.size() == 1
                ? silent.getFirst().node()
                : "any " + Words.number(lacking) + " of the " + Words.number(silent.size());
        draft.steps.add(start("If the machines have failed, start " + which, silent.getFirst(), facts));
        draft.warning = "Do not create a new cluster or empty a state directory. Either action would cause a split"
                + " brain, in which the copies of the folder diverge.";
        return draft;
    }

    private static void silent(ClusterFacts facts, List<Finding> found) {
        List<MemberFacts> silent = facts.those(member -> !member.isAnswering());
        if (silent.isEmpty()) {
            return;
        }
        MemberFacts first = silent.stream()
                .min(Comparator.comparingLong(MemberFacts::heardMillis))
                .orElseThrow();
        long silentMillis = facts.nowMillis() - first.heardMillis();
        boolean isOne = silent.size() == 1;
        String names = Words.list(names(silent));
        String others = facts.answeringVoters() == 1
                ? "The other node keeps working"
                : "The other " + Words.number(facts.answeringVoters()) + " nodes keep working";
        Finding draft = new Finding(
                "down",
                silentMillis < RESTART_MILLIS ? Severity.BUSY : Severity.LATER,
                names + (isOne ? " has" : " have") + " not answered for " + Words.duration(silentMillis) + ".",
                others
                        + (facts.spare() == 0 || !facts.areAllHeld()
                                ? ". "
                                : ", and " + Words.number(facts.spare()) + " more can fail. ")
                        + names
                        + (isOne
                                ? " catches up automatically when it reconnects."
                                : " catch up automatically when they reconnect."));
        draft.since = first.heardMillis();
        draft.node = isOne ? first.node() : null;
        if (draft.tone == Severity.LATER) {
            draft.when = facts.spare() == 0
                    ? "The cluster cannot tolerate another failure until " + (isOne ? names + " is" : "they are")
                            + " back."
                    : Finding.CAN_WAIT;
            draft.steps.add(start(
                    "Check that the machine is running and reachable. If it is, start Lockstep on it", first, facts));
            draft.steps.add(new MemberCommands(first, facts).replace());
        }
        found.add(draft);
    }

    private static Advice start(String text, MemberFacts member, ClusterFacts facts) {
        return new MemberCommands(member, facts).start(text);
    }

    // --- members that need attention ---

    private static Finding contested(MemberFacts member, ClusterFacts facts) {
        Finding draft = new Finding(
                "stuck",
                Severity.NOW,
                "A database was written on " + member.node() + " and on another server.",
                "The transactions on " + member.node() + " do not reach the other copies of the database.");
        draft.when = "Act now.";
        draft.node = member.node();
        return draft.advise(
                "Run its application on one server only (see docs/databases.md). To find the database, run:",
                on(member, facts, "lockstep status"));
    }

    private static Finding loose(MemberFacts member, ClusterFacts facts) {
        Finding draft = new Finding(
                "place",
                Severity.LATER,
                "A directory added with lockstep place on " + member.node() + " is no longer replicated.",
                "The directory is not mounted into the folder, so it neither sends nor receives changes.");
        draft.node = member.node();
        return draft.advise(
                "To find out which directory is affected and how to fix it, run:",
                on(member, facts, "sudo lockstep doctor"));
    }

    private static Finding halted(MemberFacts member, ClusterFacts facts) {
        Wire.NodeReport report = member.report();
        if (report.getIsFolderOlder()) {
            return older(member, facts);
        }
        boolean isMissing = report.getMissing() > 0;
        Finding draft = new Finding(
                "halted",
                Severity.LATER,
                isMissing
                        ? member.node() + " is missing " + Words.digits(report.getMissing()) + " of its "
                                + Words.count(Math.max(report.getMissing(), report.getEntries()), "file") + "."
                        : member.node() + " cannot see part of its folder.",
                isMissing
                        ? "Nothing was deleted on the other nodes. The most common cause is a disk that is not mounted."
                        : "Nothing is deleted on the other nodes. Reason: " + report.getDeletionsHalted() + ".");
        draft.node = member.node();
        draft.advise(
                isMissing
                        ? "If the files should still exist, mount their disk on " + member.node() + "."
                        : "Mount the disk on " + member.node() + ", or move the folder back to its original path.",
                on(member, facts, "findmnt -T " + report.getFolder()));
        if (isMissing) {
            draft.advise(
                    "If the files are lost, fetch them from the other nodes by running this on " + member.node() + ":",
                    on(member, facts, "lockstep resume --restore"));
        }
        // The user may have removed the files or their disk on purpose. For that case, also suggest the
        // command that deletes the files on all nodes.
        if (isMissing || report.getDeletionsHalted().endsWith(RESUME)) {
            draft.advise(
                    "If the files were deleted on purpose, confirm the deletion on " + member.node()
                            + ". The files are kept in the history.",
                    on(member, facts, RESUME));
        }
        return draft;
    }

    private static Finding older(MemberFacts member, ClusterFacts facts) {
        Finding draft = new Finding(
                "older",
                Severity.NOW,
                "The folder of " + member.node() + " was restored to an older state.",
                "The folder has outdated files. Changes on " + member.node()
                        + " are not replicated until you run one of the following commands.");
        draft.node = member.node();
        draft.advise(
                "To bring the folder up to date and keep its local edits, run this on " + member.node() + ":",
                on(member, facts, "lockstep resume --restore"));
        return draft.advise(
                "To roll all nodes back to the older state, run this instead. The newer files are kept in the history.",
                on(member, facts, "lockstep resume --rollback"));
    }

    private static Finding refused(MemberFacts member) {
        Wire.NodeReport report = member.report();
        Finding draft = new Finding(
                "stuck",
                Severity.LATER,
                MemberCondition.entries(report.getRefused()) + " cannot be written on " + member.node() + ".",
                "The other nodes have these entries. Reason: " + report.getRefusal() + ".");
        draft.node = member.node();
        return draft.advise(
                "Fix the cause on " + member.node() + ". Replication resumes automatically within seconds.");
    }

    private static Finding hasWatchProblem(MemberFacts member, ClusterFacts facts) {
        String problem = member.report().getWatchProblem();
        Finding draft = new Finding(
                "watch",
                Severity.LATER,
                member.node() + " detects some changes late.",
                "Some changes in its folder are found only by the periodic rescan, so they can take 1 to 10 minutes"
                        + " to reach the other nodes.");
        draft.node = member.node();
        String limit = problem.contains("max_user_instances")
                ? "fs.inotify.max_user_instances=1024"
                : "fs.inotify.max_user_watches=1048576";
        draft.steps.add(
                problem.contains("fs.inotify")
                        ? new Advice(
                                "Raise the inotify limit on that machine:",
                                on(member, facts, "sysctl -w " + limit),
                                null)
                        : Advice.of("Reason: " + problem + "."));
        return draft;
    }

    private static Finding stalled(MemberFacts member, ClusterFacts facts) {
        long millis = member.motion().stillMillis();
        Finding draft = new Finding(
                "stalled",
                Severity.LATER,
                "Replication is stalled on " + member.node() + ": no data has been transferred for "
                        + Words.duration(millis) + ".",
                "The node is connected, but its file transfers make no progress. A common cause is a tunnel that"
                        + " drops large packets (an MTU problem).");
        draft.node = member.node();
        draft.since = facts.nowMillis() - millis;
        return draft.advise("To test its network links, run:", on(member, facts, "sudo lockstep doctor"));
    }

    private static String on(MemberFacts member, ClusterFacts facts, String command) {
        return new MemberCommands(member, facts).run(command);
    }

    // --- busy members ---

    private static void working(ClusterFacts facts, List<Finding> found) {
        if (!facts.hasMajority()) {
            return;
        }
        if (!facts.hasQuorum()) {
            found.add(new Finding(
                    "behind",
                    Severity.BUSY,
                    "The nodes are electing a leader. No action is needed.",
                    "Replication pauses briefly and resumes automatically."));
        } else if (!facts.those(MemberFacts::isCatchingUp).isEmpty()) {
            found.add(catchingUp(facts.those(MemberFacts::isCatchingUp)));
        } else if (!facts.those(MemberFacts::isFindingMore).isEmpty()) {
            found.add(findingMore(facts));
        } else if (facts.left() >= BURST_MIN) {
            found.add(burst(facts));
        } else {
            List<MemberFacts> behind = facts.those(member -> member.isBehind(facts.committed()));
            if (!behind.isEmpty()) {
                found.add(behind(behind, facts));
            }
        }
    }

    private static Finding catchingUp(List<MemberFacts> members) {
        MemberFacts last = members.stream()
                .min(Comparator.comparingLong(member -> member.progress().files()))
                .orElseThrow();
        boolean isOne = members.size() == 1;
        Finding draft = new Finding(
                "behind",
                Severity.BUSY,
                Words.list(names(members)) + (isOne ? " is" : " are") + " catching up. No action is needed.",
                (isOne ? "It" : last.node()) + " has " + new CatchUpText(last.progress()).line() + ".");
        draft.node = isOne ? last.node() : null;
        draft.done = last.progress().files();
        draft.total = last.progress().filesTotal();
        return draft;
    }

    private static Finding changing(MemberFacts member) {
        Finding draft = new Finding(
                "behind",
                Severity.BUSY,
                "On " + member.node() + ", "
                        + MemberCondition.changing(member.report().getChanging()) + ".",
                "A constantly changing file is replicated when the application stops writing to it. Other files are not"
                        + " delayed. Run lockstep status on "
                        + member.node() + " to see the file names.");
        draft.node = member.node();
        return draft;
    }

    private static Finding findingMore(ClusterFacts facts) {
        List<MemberFacts> reading = facts.those(MemberFacts::isFindingMore);
        return new Finding(
                "burst",
                Severity.BUSY,
                (facts.left() == 0
                                ? "More changes may be"
                                : "At least " + Words.count(facts.left(), "change")
                                        + (facts.left() == 1 ? " is" : " are"))
                        + " pending. No action is needed.",
                Words.list(names(reading)) + (reading.size() == 1 ? " has" : " have")
                        + " not finished scanning. The number of files to replicate is known only after the scan.");
    }

    private static Finding burst(ClusterFacts facts) {
        long left = facts.left();
        long total = Math.max(left, facts.burstChanges());
        MemberFacts slowest = facts.members().stream()
                .max(Comparator.comparingLong(MemberFacts::left))
                .orElseThrow();
        MemberFacts source = facts.members().stream()
                .max(Comparator.comparingLong(member -> member.report().getPending()))
                .orElseThrow();
        String from = source.report().getPending() == 0 ? "" : "Most of the changes come from " + source.node() + ". ";
        long pace = slowest.pace().entries();
        Finding draft = new Finding(
                "burst",
                Severity.BUSY,
                Words.count(total, "change") + " are being replicated. No action is needed.",
                from + Words.digits(total - left) + " have reached every node"
                        + (pace == 0
                                ? "."
                                : ". The rest will take about " + Words.duration(1000 * left / pace) + " at "
                                        + Words.digits(pace)
                                        + " per second."));
        draft.done = total - left;
        draft.total = total;
        return draft;
    }

    private static Finding behind(List<MemberFacts> behind, ClusterFacts facts) {
        MemberFacts last = behind.stream()
                .max(Comparator.comparingLong(member -> member.behind(facts.committed())))
                .orElseThrow();
        boolean isOne = behind.size() == 1;
        long lacking = last.behind(facts.committed());
        long upMillis = facts.nowMillis() - last.report().getStartedMillis();
        String lacks = lacking == 0
                ? "has " + MemberCondition.entries(last.report().getToPlace()) + " left to write"
                : "is missing " + Words.digits(lacking) + " of " + Words.count(facts.committed(), "change");
        String time = last.pace().commits() == 0 || lacking == 0
                ? "."
                : ". Catching up will take about "
                        + Words.duration(1000 * lacking / last.pace().commits()) + ".";
        Finding draft = new Finding(
                "behind",
                Severity.BUSY,
                Words.list(names(behind)) + (isOne ? " is" : " are") + " catching up. No action is needed.",
                (isOne ? "It" : last.node())
                        + (upMillis < JUST_MILLIS ? " was started " + Words.duration(upMillis) + " ago and " : " ")
                        + lacks
                        + time);
        draft.node = isOne ? last.node() : null;
        return draft;
    }

    // --- healthy cluster ---

    private static Finding calm(ClusterFacts facts) {
        int voters = facts.voters();
        if (facts.witness().isPresent() && voters > 2) {
            return new Finding(
                    "well",
                    Severity.OK,
                    (voters - 1) + " servers and a witness"
                            + (facts.isSameEverywhere() ? " are in step." : sameness(facts)),
                    MemberCondition.entries(facts.entries()) + ", " + Words.bytes(facts.fileBytes()) + ". "
                            + spareSentence(facts, " of them"));
        }
        String all = voters == 1 ? facts.node() : voters == 2 ? "Both nodes" : "All " + voters + " nodes";
        if (facts.entries() == 0 && facts.isSameEverywhere()) {
            Finding draft = new Finding(
                    "first",
                    Severity.OK,
                    all + (voters == 1 ? " is" : " are") + " ready, and the folder is empty.",
                    voters == 1
                            ? "Save files in " + facts.folder() + ", and add more nodes."
                            : "A file that you save in " + facts.folder()
                                    + " on any node appears on the other nodes a moment later. Try it:");
            draft.steps.add(
                    voters == 1
                            ? MemberCommands.addServer(facts)
                            : new Advice("Save a file:", "echo Hello > " + facts.folder() + "/hello.txt", "files"));
            return draft;
        }
        String size = MemberCondition.entries(facts.entries()) + ", " + Words.bytes(facts.fileBytes()) + ". ";
        if (voters <= 2) {
            Finding draft = new Finding(
                    "alone",
                    Severity.OK,
                    voters == 1
                            ? facts.node() + " is the only node."
                            : facts.witness().isPresent()
                                    ? "The cluster consists of one server and a witness."
                                    : all + sameness(facts),
                    size
                            + (voters == 1
                                    ? "A cluster of three nodes tolerates the failure of one node."
                                    : "Replication pauses while either node is offline. Add a third server or a"
                                            + " witness to tolerate one failure."));
            draft.steps.add(MemberCommands.addServer(facts));
            return draft;
        }
        int spare = facts.spare();
        return new Finding(
                "well",
                Severity.OK,
                all + sameness(facts),
                size + spareSentence(facts, spare == 1 ? " node" : " nodes"));
    }

    private static String spareSentence(ClusterFacts facts, String nodes) {
        return facts.areAllHeld()
                ? "Any " + Words.number(facts.spare()) + nodes + " can fail without interrupting replication."
                : "The cluster is checking that every file version is stored on a majority of the servers.";
    }

    private static String sameness(ClusterFacts facts) {
        if (facts.isSameEverywhere()) {
            return " hold the same folder.";
        }
        List<String> late = names(facts.late());
        return late.isEmpty()
                ? " are online. The latest changes are being replicated."
                : " are online, but " + Words.list(late) + (late.size() == 1 ? " is" : " are") + " slow to respond.";
    }

    private static List<String> names(List<MemberFacts> members) {
        return members.stream().map(MemberFacts::node).toList();
    }
}

package dev.lockstep.interfaces.overview;

import dev.lockstep.base.wire.Wire;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// One sentence about the state of the cluster and the recommended steps. Depends on [ClusterFacts] alone.
///
/// @param kind    names the situation, for programs
/// @param node    concerned node; null if there are several or none
/// @param since   milliseconds since 1970; null if irrelevant
/// @param when    whether the steps can wait; null without steps
/// @param warning against a harmful step
/// @param done    number of processed changes, of `total`; null if a progress bar would not help
/// @param also    further findings, one sentence each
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
    private static final String RESTART = "systemctl restart lockstep";
    private static final long RESTART_MILLIS = 10_000;
    private static final long JUST_MILLIS = 600_000;
    private static final long SAME_MOMENT_MILLIS = 3_000;
    private static final int BURST_MIN = 10_000;

    public Verdict {
        steps = List.copyOf(steps);
        also = List.copyOf(also);
    }

    /// @param command to copy; null without one
    /// @param page    of the dashboard for this step; null without one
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
                        "Before the upgrade these two exchange nothing. Nothing is lost.")));
        if (facts.voters() == 0) {
            found.add(new Finding(
                    "behind",
                    Severity.BUSY,
                    facts.node() + " is joining the cluster.",
                    "It has not received the list of members yet. Its log says why, if that lasts."));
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
        found.addAll(StorageFindings.of(facts));
        facts.those(MemberFacts::hasLoosePlace).forEach(member -> found.add(loose(member, facts)));
        facts.those(MemberFacts::isHalted).forEach(member -> found.add(halted(member, facts)));
        facts.those(member -> member.isRefused()
                        && member.report().getRefused() > member.report().getNoHolders())
                .forEach(member -> found.add(refused(member)));
        facts.those(MemberFacts::hearsLate).forEach(member -> found.add(hearsLate(member, facts)));
        facts.those(facts::isStalled).forEach(member -> found.add(stalled(member, facts)));
        working(facts, found);
        facts.those(MemberFacts::hasChangingFiles).forEach(member -> found.add(changing(member)));
        found.add(calm(facts));
        // The sort is stable: among equally urgent findings the first one wins.
        found.sort(Comparator.comparing((Finding draft) -> draft.tone).reversed());
        List<String> also = new ArrayList<>();
        found.stream().skip(1).filter(draft -> draft.tone != Severity.OK).forEach(draft -> also.add(draft.title));
        if (!all.readers().isEmpty()) {
            also.add(readers(all));
        }
        if (facts.conflicts() > 0) {
            also.add(Words.count(facts.conflicts(), "file")
                    + (facts.conflicts() == 1 ? " was" : " were")
                    + " changed in two places at once.");
        }
        return found.getFirst().verdict(also);
    }

    private static String readers(ClusterFacts facts) {
        int answering = facts.those(member -> facts.isReader(member) && member.isAnswering())
                .size();
        int all = facts.readers().size();
        return answering == all
                ? Words.count(all, "reader") + (all == 1 ? " receives" : " receive") + " the folder."
                : answering + " of " + Words.count(all, "reader") + (answering == 1 ? " answers" : " answer")
                        + "; the others catch up when they are back.";
    }

    // --- members that do not answer ---

    private static Finding oneOfTwo(ClusterFacts facts) {
        MemberFacts away =
                facts.those(member -> member.votes() && !member.isAnswering()).getFirst();
        Finding draft = new Finding(
                "minority",
                Severity.LATER,
                away.node() + " is away. Work on; this server keeps the changes for it.",
                "Until it is back, new files are on this server only, and history, hooks and uploads over HTTP wait.");
        draft.when = "Bring it back soon.";
        draft.node = away.node();
        draft.since = away.heardMillis();
        draft.steps.add(start("See whether the machine runs and is connected. If it is, start Lockstep there", away));
        draft.steps.add(Advice.of("If it stays away for weeks, go on alone: see docs/two-servers.md."));
        return draft;
    }

    private static Finding minority(ClusterFacts facts) {
        int answering = facts.answeringVoters();
        int lacking = facts.majority() - answering;
        List<MemberFacts> silent = facts.those(member -> member.votes() && !member.isAnswering());
        Finding draft = new Finding(
                "minority",
                Severity.NOW,
                "Changes wait: " + answering + " of " + facts.voters() + " nodes answer" + (answering == 1 ? "s" : "")
                        + ", " + facts.majority() + " are needed.",
                "Files can be read and saved on every node as usual. What is saved now is agreed as soon as "
                        + Words.number(lacking) + " more " + (lacking == 1 ? "node answers" : "nodes answer")
                        + "; nothing is lost.");
        draft.when = "Act now.";
        draft.since = silent.stream().mapToLong(MemberFacts::heardMillis).max().orElse(facts.nowMillis());
        long first = silent.stream().mapToLong(MemberFacts::heardMillis).min().orElse(0);
        if (silent.size() > 1 && draft.since - first < SAME_MOMENT_MILLIS) {
            draft.steps.add(
                    Advice.of(Words.list(names(silent)) + " fell silent at the same moment: check the network first."));
        }
        String which = silent.size() == 1
                ? silent.getFirst().node()
                : "any " + Words.number(lacking) + " of the " + Words.number(silent.size());
        draft.steps.add(start("If the machines have failed, start " + which, silent.getFirst()));
        draft.warning = "Do not found a new cluster and do not empty a state directory: this would split the folder.";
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
                ? "The other one goes on"
                : "The other " + Words.number(facts.answeringVoters()) + " go on";
        Finding draft = new Finding(
                "down",
                silentMillis < RESTART_MILLIS ? Severity.BUSY : Severity.LATER,
                names + (isOne ? " has" : " have") + " not answered for " + Words.duration(silentMillis) + ".",
                others
                        + (facts.spare() == 0 || !facts.areAllHeld()
                                ? ". "
                                : ", and " + Words.number(facts.spare()) + " more may fail. ")
                        + names
                        + (isOne
                                ? " brings itself up to date when it is back."
                                : " bring themselves up to date when they are back."));
        draft.since = first.heardMillis();
        draft.node = isOne ? first.node() : null;
        if (draft.tone == Severity.LATER) {
            draft.when = facts.spare() == 0
                    ? "No other node may fail until " + (isOne ? names + " is" : "they are") + " back."
                    : Finding.CAN_WAIT;
            draft.steps.add(
                    start("See whether the machine runs and is connected. If it is, start Lockstep there", first));
            draft.steps.add(new Advice("If its disk is lost, give it a new one.", null, "nodes/" + first.node()));
        }
        found.add(draft);
    }

    private static Advice start(String text, MemberFacts member) {
        return member.isOnLoopback()
                ? Advice.of(text + ".")
                : new Advice(text + ":", "ssh " + member.address().host() + " " + RESTART, null);
    }

    // --- members that need help ---

    private static Finding loose(MemberFacts member, ClusterFacts facts) {
        Finding draft = new Finding(
                "place",
                Severity.LATER,
                "A place on " + member.node() + " has come loose.",
                "Its directory is not in the folder, so it neither sends nor receives changes.");
        draft.node = member.node();
        draft.steps.add(new Advice(
                "This names it, and the command that mends it:", on(member, facts, "sudo lockstep doctor"), null));
        return draft;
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
                        ? member.node() + " misses " + Words.digits(report.getMissing()) + " of its "
                                + Words.count(Math.max(report.getMissing(), report.getEntries()), "file") + "."
                        : member.node() + " does not see all of its folder.",
                isMissing
                        ? "Nothing was deleted on the other nodes. Most often a disk is not mounted."
                        : "Nothing of it is deleted on the other nodes: " + report.getDeletionsHalted() + ".");
        draft.node = member.node();
        draft.steps.add(new Advice(
                isMissing
                        ? "If the files are to be there, bring them back: mount the disk on " + member.node() + "."
                        : "Mount the disk on " + member.node() + ", or move the folder back to its place.",
                on(member, facts, "findmnt -T " + report.getFolder()),
                null));
        if (isMissing) {
            draft.steps.add(new Advice(
                    "If they are lost, take them again from the other nodes. On " + member.node() + ":",
                    on(member, facts, "lockstep resume --restore"),
                    null));
        }
        // The disk may have been removed for good.
        if (isMissing || report.getDeletionsHalted().endsWith(RESUME)) {
            draft.steps.add(new Advice(
                    "If they were deleted on purpose, say so on " + member.node() + ". They stay in the history.",
                    on(member, facts, RESUME),
                    null));
        }
        return draft;
    }

    private static Finding older(MemberFacts member, ClusterFacts facts) {
        Finding draft = new Finding(
                "older",
                Severity.NOW,
                "The folder of " + member.node() + " was restored to an older state.",
                "It has outdated files, and no change on " + member.node() + " is replicated until you decide.");
        draft.node = member.node();
        draft.steps.add(new Advice(
                "To bring it up to date and keep its edits, run this on " + member.node() + ":",
                on(member, facts, "lockstep resume --restore"),
                null));
        draft.steps.add(new Advice(
                "To roll all nodes back to it, run this instead. The newer files stay in the history.",
                on(member, facts, "lockstep resume --rollback"),
                null));
        return draft;
    }

    private static Finding refused(MemberFacts member) {
        Wire.NodeReport report = member.report();
        Finding draft = new Finding(
                "stuck",
                Severity.LATER,
                MemberCondition.entries(report.getRefused()) + " cannot be placed on " + member.node() + ".",
                "The other nodes have them. The reason: " + report.getRefusal() + ".");
        draft.node = member.node();
        draft.steps.add(Advice.of("Remove the reason on " + member.node() + ". It goes on by itself within seconds."));
        return draft;
    }

    private static Finding hearsLate(MemberFacts member, ClusterFacts facts) {
        String problem = member.report().getWatchProblem();
        Finding draft = new Finding(
                "watch",
                Severity.LATER,
                member.node() + " finds some changes late.",
                "What is changed in its folder reaches the other nodes within a minute instead of at once.");
        draft.node = member.node();
        String limit = problem.contains("max_user_instances")
                ? "fs.inotify.max_user_instances=1024"
                : "fs.inotify.max_user_watches=1048576";
        draft.steps.add(
                problem.contains("fs.inotify")
                        ? new Advice("Raise a limit of its kernel:", on(member, facts, "sysctl -w " + limit), null)
                        : Advice.of("The reason: " + problem + "."));
        return draft;
    }

    private static Finding stalled(MemberFacts member, ClusterFacts facts) {
        long millis = member.motion().stillMillis();
        Finding draft = new Finding(
                "stalled",
                Severity.LATER,
                "Changes wait on " + member.node() + ": no byte has moved for " + Words.duration(millis) + ".",
                "The node is connected, but files do not get through. Often a tunnel loses large packets.");
        draft.node = member.node();
        draft.since = facts.nowMillis() - millis;
        draft.steps.add(new Advice("This measures its lines:", on(member, facts, "sudo lockstep doctor"), null));
        return draft;
    }

    /// A command to run on a member's machine.
    private static String on(MemberFacts member, ClusterFacts facts, String command) {
        boolean isHere = member.isOnLoopback() || member.node().equals(facts.node());
        return isHere ? command : "ssh " + member.address().host() + " " + command;
    }

    // --- members at work ---

    private static void working(ClusterFacts facts, List<Finding> found) {
        if (!facts.hasMajority()) {
            return;
        }
        if (!facts.hasQuorum()) {
            found.add(new Finding(
                    "behind",
                    Severity.BUSY,
                    "The nodes are choosing a leader. Nothing to do.",
                    "Changes wait for a moment and go on by themselves."));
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
                Words.list(names(members)) + (isOne ? " is" : " are") + " catching up. Nothing to do.",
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
                "Such a file is replicated when its program pauses or ends. Other files are not delayed. lockstep status on "
                        + member.node() + " has the names.");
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
                        + " on the way. Nothing to do.",
                Words.list(names(reading)) + (reading.size() == 1 ? " has" : " have")
                        + " not read all directories yet. Until then the other nodes may lack any number of files.");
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
        String from = source.report().getPending() == 0 ? "" : "Most of them come from " + source.node() + ". ";
        long pace = slowest.pace().entries();
        Finding draft = new Finding(
                "burst",
                Severity.BUSY,
                Words.count(total, "change") + " are on their way. Nothing to do.",
                from + Words.digits(total - left) + " are on every node"
                        + (pace == 0
                                ? "."
                                : "; about " + Words.duration(1000 * left / pace) + " are left at " + Words.digits(pace)
                                        + " a second."));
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
                ? "has " + MemberCondition.entries(last.report().getToPlace()) + " to place"
                : "lacks " + Words.digits(lacking) + " of " + Words.count(facts.committed(), "change");
        String time = last.pace().commits() == 0 || lacking == 0
                ? "."
                : ": about " + Words.duration(1000 * lacking / last.pace().commits()) + ".";
        Finding draft = new Finding(
                "behind",
                Severity.BUSY,
                Words.list(names(behind)) + (isOne ? " is" : " are") + " catching up. Nothing to do.",
                (isOne ? "It" : last.node())
                        + (upMillis < JUST_MILLIS ? " was started " + Words.duration(upMillis) + " ago and " : " ")
                        + lacks
                        + time);
        draft.node = isOne ? last.node() : null;
        return draft;
    }

    // --- nothing to do ---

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
                            ? "Save files in " + facts.folder() + ", and let other nodes in."
                            : "Whatever is saved in " + facts.folder()
                                    + " on any of them is on all of them a moment later. Try it:");
            draft.steps.add(
                    voters == 1
                            ? new Advice("Let another server in:", "lockstep invite", "nodes")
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
                                    ? "One server and a witness take part."
                                    : all + sameness(facts),
                    size
                            + (voters == 1
                                    ? "With three nodes, one may fail."
                                    : "While one of them is away, changes wait. With a third server or a witness, one may fail."));
            draft.steps.add(new Advice("Let another server in:", "lockstep invite", "nodes"));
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
                ? "Any " + Words.number(facts.spare()) + nodes + " may fail without a change being held up."
                : "The servers are checking that a majority holds every version.";
    }

    private static String sameness(ClusterFacts facts) {
        if (facts.isSameEverywhere()) {
            return " hold the same folder.";
        }
        List<String> late = names(facts.late());
        return late.isEmpty()
                ? " take part; the last changes are on their way."
                : " take part; " + Words.list(late) + (late.size() == 1 ? " answers" : " answer") + " late.";
    }

    private static List<String> names(List<MemberFacts> members) {
        return members.stream().map(MemberFacts::node).toList();
    }
}

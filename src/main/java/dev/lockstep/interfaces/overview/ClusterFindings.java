package dev.lockstep.interfaces.overview;

import dev.lockstep.base.text.Words;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.interfaces.node.status.Finding.Advice;
import dev.lockstep.interfaces.node.status.FindingCode;
import dev.lockstep.interfaces.node.status.Severity;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/// Judges the health of the cluster. Everything that reports on health derives from the list that this class returns.
final class ClusterFindings {
    private static final String START =
            "Check that the machine is running and reachable. If it is, start Lockstep on it";
    private static final String STOPPED = "If the folder was stopped on a server, run lockstep folders start there.";
    private static final long RESTART_MILLIS = 10_000;
    private static final long ELECTION_MILLIS = 30_000;
    private static final long SAME_MOMENT_MILLIS = 3_000;

    private final ClusterFacts facts;
    private final List<FindingDraft> found = new ArrayList<>();

    private ClusterFindings(ClusterFacts facts) {
        this.facts = facts;
    }

    /// Returns all findings, beginning with the most urgent one.
    static List<FindingDraft> of(ClusterFacts facts) {
        ClusterFindings all = new ClusterFindings(facts.present());
        all.membership();
        all.availability();
        all.redundancy();
        all.files();
        all.found.addAll(TopFindings.of(all.facts));
        facts.those(MemberFacts::isAnswering).forEach(member -> all.found.addAll(MemberFindings.of(member, facts)));
        all.found.sort(Comparator.comparing((FindingDraft one) -> one.severity)
                .reversed()
                .thenComparing(one -> one.code));
        return all.found;
    }

    private FindingDraft add(FindingCode code, String title, String text) {
        found.add(new FindingDraft(code, title, text));
        return found.getLast();
    }

    private Stream<Wire.NodeReport> reports() {
        return facts.those(MemberFacts::isAnswering).stream().map(MemberFacts::report);
    }

    private void membership() {
        for (String why : facts.misfits()) {
            FindingDraft draft = add(
                            FindingCode.INCOMPATIBLE_VERSION,
                            why + ".",
                            "The two nodes do not exchange data until the upgrade is done. No data is lost.")
                    .advise("Follow docs/upgrading.md.");
            draft.kind = facts.hasMajority() ? draft.kind : FindingCode.NO_QUORUM.kind;
        }
        List<String> strangers = reports()
                .flatMap(report -> report.getOtherClustersList().stream())
                .distinct()
                .sorted()
                .toList();
        if (!strangers.isEmpty()) {
            String title =
                    Words.list(strangers) + (strangers.size() == 1 ? " belongs" : " belong") + " to another cluster.";
            String text = "These machines have the same secret and are in the list of lockstep up --with, but they have"
                    + " formed a separate cluster (a split brain). No files are exchanged between the two clusters.";
            add(FindingCode.OTHER_CLUSTER, title, text)
                    .advise("Let the machines of one cluster join the other; see docs/up.md.");
        }
    }

    private void availability() {
        List<MemberFacts> silent = facts.those(member -> member.votes() && !member.isAnswering());
        if (facts.voters() == 0) {
            String text = "The node has not received the list of members yet. If this persists, check its log.";
            add(FindingCode.CATCHING_UP, facts.node() + " is joining the cluster.", text);
        } else if (facts.voters() == 2 && silent.size() == 1 && facts.witness().isEmpty()) {
            oneOfTwo(silent.getFirst());
        } else if (!facts.hasMajority()) {
            minority(silent);
        } else {
            facts.those(member -> !member.isAnswering()).forEach(this::down);
            if (reports().noneMatch(Wire.NodeReport::getHasQuorum)
                    && reports().allMatch(report -> report.getLeaderlessMillis() > ELECTION_MILLIS)) {
                add(FindingCode.NO_LEADER, "The nodes cannot elect a leader.", "Changes cannot be committed.")
                        .advise("Look for slow disks and links on each server:", "sudo lockstep doctor");
            } else {
                ProgressFindings.add(facts, found);
            }
        }
    }

    private void oneOfTwo(MemberFacts away) {
        FindingDraft draft = add(
                FindingCode.NO_QUORUM,
                away.node() + " is offline. You can keep working, and your changes are replicated when it returns.",
                "Until then, new files are stored only on this server, and the history, hooks and HTTP uploads are"
                        + " paused.");
        draft.severity = Severity.LATER;
        draft.when = "Bring it back online soon.";
        draft.node = away.node();
        draft.since = away.heardMillis();
        draft.steps.addAll(List.of(new MemberCommands(away, facts).start(START), Advice.of(STOPPED)));
        draft.advise("If the machine will be offline for weeks, continue with one server (see docs/two-servers.md).");
    }

    private void minority(List<MemberFacts> silent) {
        int answering = facts.answeringVoters();
        int lacking = facts.majority() - answering;
        FindingDraft draft = add(
                FindingCode.NO_QUORUM,
                "Replication is paused: " + answering + " of " + facts.voters() + " nodes "
                        + (answering == 1 ? "is" : "are") + " reachable, but " + facts.majority() + " are needed.",
                "You can read and save files on every node as usual. New changes are committed as soon as "
                        + Words.number(lacking) + " more " + (lacking == 1 ? "node is" : "nodes are")
                        + " reachable. No data is lost. There is no answer from " + MemberFacts.names(silent) + ".");
        draft.since = silent.stream().mapToLong(MemberFacts::heardMillis).max().orElse(facts.nowMillis());
        long first = silent.stream().mapToLong(MemberFacts::heardMillis).min().orElse(0);
        if (silent.size() > 1 && draft.since - first < SAME_MOMENT_MILLIS) {
            draft.advise(MemberFacts.names(silent) + " stopped responding at the same time. Check the network first.");
        }
        String which = silent.size() == 1
                ? silent.getFirst().node()
                : "any " + Words.number(lacking) + " of the " + Words.number(silent.size());
        draft.advise(STOPPED);
        draft.steps.add(
                new MemberCommands(silent.getFirst(), facts).start("If the machines have failed, start " + which));
        draft.warning = "Do not create a new cluster or empty a state directory. Either action would cause a split"
                + " brain, in which the copies of the folder diverge.";
    }

    private void down(MemberFacts member) {
        long millis = facts.nowMillis() - member.heardMillis();
        String others = facts.answeringVoters() == 1
                ? "The other node keeps working"
                : "The other " + Words.number(facts.answeringVoters()) + " nodes keep working";
        String spare = facts.spare() > 0 && facts.areAllHeld()
                ? ", and " + Words.number(facts.spare()) + " more can fail"
                : "";
        FindingDraft draft = add(
                FindingCode.MEMBER_DOWN,
                member.node() + " has not answered for " + Words.duration(millis) + ".",
                others + spare + ". " + member.node() + " catches up automatically when it reconnects.");
        draft.since = member.heardMillis();
        draft.node = member.node();
        if (millis < RESTART_MILLIS) {
            draft.severity = Severity.BUSY;
            return;
        }
        if (facts.spare() == 0) {
            draft.when = "The cluster cannot tolerate another failure until " + member.node() + " is back.";
        }
        MemberCommands commands = new MemberCommands(member, facts);
        draft.steps.addAll(List.of(commands.start(START), Advice.of(STOPPED), commands.replace()));
    }

    private void redundancy() {
        facts.those(member -> member.isAnswering() && member.report().getNoHolders() > 0).stream()
                .max(Comparator.comparingLong(member -> member.report().getNoHolders()))
                .ifPresent(this::lost);
        long count = facts.tooFewHolders();
        if (count == 0) {
            return;
        }
        FindingDraft draft = add(
                FindingCode.TOO_FEW_COPIES,
                Words.count(count, "version of a file is", "versions of files are") + " stored on too few servers.",
                "Each affected version is being copied to a majority of the servers. Until the copying has finished, a"
                        + " single disk failure can destroy the last copy.");
        draft.warning = "Do not remove a server until the copying has finished.";
        if (reports().anyMatch(report -> report.getFewHolders() > 0 && report.getAreFewHoldersLasting())) {
            draft.advise("If a large file is being transferred, wait. Otherwise, check that the servers have free disk"
                    + " space and can reach each other.");
        } else {
            draft.severity = Severity.BUSY;
        }
    }

    private void lost(MemberFacts member) {
        FindingDraft draft = add(
                FindingCode.CONTENT_LOST,
                "No server has the data of " + Words.count(member.report().getNoHolders(), "file") + ".",
                "The data was stored only on servers that have left the cluster. All other files are replicated as usual.");
        draft.node = member.node();
        draft.advise("To list the affected files, run this on " + member.node() + ":", "lockstep status");
        draft.advise("For each affected file, do one of the following: copy it from a server that has left the"
                + " cluster, restore an older version, or delete it.");
    }

    private void files() {
        reports()
                .map(report -> report.getConditionsMap().get(FindingCode.DATABASE_CONFLICT.text()))
                .filter(Objects::nonNull)
                .findFirst()
                .ifPresent(copies -> add(
                                FindingCode.DATABASE_CONFLICT,
                                "A database lacks transactions that are in its conflict copy.",
                                copies + ".")
                        .advise("Copy the rows that you need, and then settle the conflict (see docs/databases.md)."));
        if (facts.conflicts() > 0) {
            String title = Words.count(facts.conflicts(), "file was", "files were")
                    + " changed on two nodes at the same time.";
            add(FindingCode.CONFLICTS, title, "The losing version of each file is kept as a conflict copy.")
                    .steps
                    .add(new Advice("Choose which version to keep:", "lockstep conflicts", "conflicts"));
        }
        reports()
                .map(report -> report.getConditionsMap().get(FindingCode.SIMILAR_NAMES.text()))
                .filter(Objects::nonNull)
                .findFirst()
                .ifPresent(example -> add(FindingCode.SIMILAR_NAMES, "Some names look the same.", example + ".")
                        .advise("If Windows or macOS clients use the folder, rename one of each pair."));
        if (reports().anyMatch(report -> !report.getReach().getPrunedEarlyBy().isEmpty())) {
            String text = String.join(" ", ClusterHistory.of(facts).warnings());
            add(FindingCode.HISTORY_PRUNED, "The history is shorter than history-age.", text)
                    .advise("Find the largest files and old versions:", "lockstep usage");
        }
    }
}

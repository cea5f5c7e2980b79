package dev.lockstep.interfaces.overview;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.FieldDescriptor;
import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.Address;
import dev.lockstep.base.text.Words;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.interfaces.node.status.Finding;
import dev.lockstep.interfaces.node.status.Finding.Advice;
import dev.lockstep.interfaces.node.status.FindingCode;
import dev.lockstep.interfaces.node.status.Severity;
import dev.lockstep.interfaces.overview.MemberFacts.Speed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/// Tests the health summary of the cluster: which problem is reported first, and how the summary is worded.
final class VerdictTest {
    private static final MemberFacts.Motion USUAL = new MemberFacts.Motion(false, 0);

    private static final long NOW = 1_773_829_447_000L;
    private static final long MINUTE = 60_000;
    private static final long COMMITTED = 184_220;

    private final List<MemberFacts> members = new ArrayList<>();
    private final List<String> misfits = new ArrayList<>();
    private long entries = 48_213;
    private long conflicts;
    private long burstChanges;

    private static Wire.NodeReport.Builder report() {
        return Wire.NodeReport.newBuilder()
                .setVersion("1")
                .setStartedMillis(NOW - 1000 * MINUTE)
                .setRole("follower")
                .setHasQuorum(true)
                .setCommittedIndex(COMMITTED)
                .setPlacedIndex(COMMITTED)
                .setEntries(48_213);
    }

    private final Set<String> readers = new HashSet<>();

    private void member(String node, Speed pace, Consumer<Wire.NodeReport.Builder> differing) {
        Wire.NodeReport.Builder report = report();
        differing.accept(report);
        Address address = new Address("10.0.0." + (members.size() + 1), 8001);
        members.add(new MemberFacts(node, address, true, true, NOW, report.build(), pace, 0, USUAL));
    }

    private void well(String... nodes) {
        for (String node : nodes) {
            member(node, Speed.NONE, report -> {});
        }
    }

    private void silent(String node, long millis) {
        well(node);
        change(last -> new MemberFacts(
                node, last.address(), last.votes(), false, NOW - millis, last.report(), last.pace(), 0, USUAL));
    }

    private void change(UnaryOperator<MemberFacts> change) {
        members.add(change.apply(members.removeLast()));
    }

    @Test
    void offlineReadOnlyNodesDoNotRaiseAnAlarm() {
        well("web1", "web2", "web3", "kiosk1");
        change(VerdictTest::withoutVote);
        silent("kiosk2", 20_000 * MINUTE);
        change(VerdictTest::withoutVote);
        readers.addAll(List.of("kiosk1", "kiosk2"));

        Verdict verdict = Verdict.of(facts());

        assertThat(verdict.title()).isEqualTo("All 3 nodes hold the same folder.");
        assertThat(verdict.also())
                .containsExactly("1 of 2 readers is online. Offline readers catch up when they reconnect.");
        assertThat(MemberCondition.of(members.get(3), facts()).why()).isEqualTo("in step");
    }

    private void moves(MemberFacts.Motion motion) {
        change(last ->
                new MemberFacts(last.node(), last.address(), true, true, NOW, last.report(), last.pace(), 0, motion));
    }

    @Test
    void slowMemberDoesNotRaiseAnAlarm() {
        well("web1", "web2", "branch");
        moves(new MemberFacts.Motion(true, 0));

        assertThat(verdict().tone()).isEqualTo("ok");
        assertThat(verdict().title()).isEqualTo("All 3 nodes are online, but branch is slow to respond.");
        assertThat(MemberCondition.of(members.getLast(), facts()).why()).isEqualTo("slow");
    }

    @Test
    void stallIsReportedIfChangesArePendingButNoDataIsTransferred() {
        well("web1", "web2");
        member(
                "branch",
                Speed.NONE,
                report -> report.setAppliedIndex(COMMITTED).setPending(1).setIsCallingInVain(true));
        moves(new MemberFacts.Motion(false, 3 * MINUTE));

        assertThat(verdict().kind()).isEqualTo("stalled");
        assertThat(verdict().title())
                .isEqualTo("Replication is stalled on branch: no data has been transferred for 3 minutes.");
    }

    @Test
    void onePendingFileIsNotReportedAsAStall() {
        well("web1", "web2");
        member("branch", Speed.NONE, report -> report.setAppliedIndex(COMMITTED).setToPlace(1));
        moves(new MemberFacts.Motion(false, 3 * MINUTE));

        assertThat(verdict().tone()).isEqualTo("ok");
    }

    @Test
    void newNodeIsReportedAsJoiningUntilItKnowsOtherMembers() {
        well("web1");
        change(VerdictTest::withoutVote);

        assertThat(verdict().title()).isEqualTo("web1 is joining the cluster.");
    }

    /// Building the cluster view must never throw. An exception would make the node exit whenever its dashboard
    /// is open.
    @Test
    void clusterViewHandlesRandomMemberStatesWithoutThrowing() {
        for (int seed = 0; seed < 3_000; seed++) {
            Random random = new Random(seed);
            members.clear();
            readers.clear();
            for (int number = random.nextInt(6); number > 0; number--) {
                addAnyMember("web" + number, random);
            }
            assertThat(ClusterView.of(facts()).verdict().title())
                    .as("seed %d", seed)
                    .isNotBlank();
        }
    }

    private static Object anyMessage(FieldDescriptor field, int number) {
        return switch (field.getName()) {
            case "reach" ->
                Wire.NodeReport.Reach.newBuilder()
                        .setCompleteSince(number)
                        .setPrunedEarlyBy(number > 0 ? "disk" : "")
                        .build();
            case "top" ->
                Wire.Top.newBuilder()
                        .setLists(number > 0 ? "u::rwx,g::rx,o::rx" : "")
                        .build();
            default ->
                Wire.NodeReport.CatchingUp.newBuilder()
                        .setFilesTotal(number)
                        .setSecondsLeft(number - 1)
                        .build();
        };
    }

    private void addAnyMember(String node, Random random) {
        Wire.NodeReport.Builder report = report();
        for (FieldDescriptor field : Wire.NodeReport.getDescriptor().getFields()) {
            if (!field.isRepeated() && random.nextInt(6) == 0) {
                int number = random.nextBoolean() ? 0 : random.nextInt(1_000_000);
                report.setField(
                        field,
                        switch (field.getJavaType()) {
                            case INT -> Integer.valueOf(number);
                            case LONG -> Long.valueOf(number);
                            case BOOLEAN -> Boolean.valueOf(number > 0);
                            case MESSAGE -> anyMessage(field, number);
                            default -> number > 0 ? "text" : "";
                        });
            }
        }
        boolean votes = random.nextInt(3) > 0;
        if (!votes && random.nextBoolean()) {
            readers.add(node);
        }
        members.add(new MemberFacts(
                node,
                new Address("10.0.0.1", 8001),
                votes,
                random.nextInt(3) > 0,
                NOW - random.nextInt(100_000),
                report.build(),
                new Speed(random.nextInt(2), random.nextInt(2)),
                random.nextInt(10_000),
                USUAL));
    }

    private static MemberFacts withoutVote(MemberFacts one) {
        return new MemberFacts(
                one.node(),
                one.address(),
                false,
                one.isAnswering(),
                one.heardMillis(),
                one.report(),
                one.pace(),
                0,
                USUAL);
    }

    private ClusterFacts facts() {
        return new ClusterFacts(
                "web1",
                NOW,
                "/srv/shared",
                entries,
                61_400_000_000L,
                conflicts,
                burstChanges,
                misfits,
                members,
                Optional.empty(),
                readers,
                List.of());
    }

    private Verdict verdict() {
        return Verdict.of(facts());
    }

    private MemberCondition last() {
        return MemberCondition.of(members.getLast(), facts());
    }

    @Test
    void clusterIsNotCalledFaultTolerantWhileFilesAreUnderReplicated() {
        well("web1");
        member("web2", Speed.NONE, report -> report.setIsCountingHolders(true));
        assertThat(facts().areAllHeld()).isFalse();
        well("web3");
        assertThat(verdict().text()).doesNotContain("can fail");

        member("web4", Speed.NONE, report -> report.setFewHolders(3));
        member("web5", Speed.NONE, report -> report.setFewHolders(4));
        assertThat(verdict().title()).isEqualTo("7 versions of files are stored on too few servers.");
        assertThat(verdict().tone()).isEqualTo("busy");

        member("web6", Speed.NONE, report -> report.setFewHolders(1).setAreFewHoldersLasting(true));
        assertThat(verdict().tone()).isEqualTo("later");
    }

    @Test
    void filesMissingOnAllServersAreNotAlsoReportedAsUnwritable() {
        member(
                "web1",
                Speed.NONE,
                report -> report.setNoHolders(2).setRefused(2).setToPlace(2));
        assertThat(verdict().kind()).isEqualTo("lost");
        assertThat(verdict().title()).isEqualTo("No server has the data of 2 files.");
        assertThat(verdict().also()).isEmpty();
    }

    @Test
    void fileWaitingForDiskSpaceIsReported() {
        well("web1", "web2");
        member(
                "web3",
                Speed.NONE,
                report -> report.setNoRoom(1).setNoRoomReason("web1 has no space left: the file needs 9 MB more"));
        assertThat(verdict().title()).isEqualTo("1 file on web3 is waiting for disk space.");
        assertThat(verdict().text()).contains("9 MB more");
    }

    @Test
    void healthyClusterReportsItsFolderSizeAndFaultTolerance() {
        well("web1", "web2", "build", "studio", "vault");
        Verdict verdict = verdict();
        assertThat(verdict.kind()).isEqualTo("well");
        assertThat(verdict.tone()).isEqualTo("ok");
        assertThat(verdict.title()).isEqualTo("All 5 nodes hold the same folder.");
        assertThat(verdict.text())
                .isEqualTo("48 213 entries, 61.4 GB. Any two nodes can fail without interrupting replication.");
        assertThat(verdict.when()).isNull();
        assertThat(last()).isEqualTo(new MemberCondition(Severity.OK, "in step", null));
    }

    @Test
    void healthReportMentionsTheNumberOfFileConflicts() {
        well("web1", "web2", "build");
        conflicts = 3;
        assertThat(verdict().also()).containsExactly("3 files were changed on two nodes at the same time.");
        conflicts = 1;
        assertThat(verdict().also()).containsExactly("1 file was changed on two nodes at the same time.");
    }

    @Test
    void oneOfflineNodeOutOfFiveIsNotUrgent() {
        well("web1", "web2", "build", "studio");
        silent("vault", 12 * MINUTE);
        Verdict verdict = verdict();
        assertThat(verdict.kind()).isEqualTo("down");
        assertThat(verdict.tone()).isEqualTo("later");
        assertThat(verdict.node()).isEqualTo("vault");
        assertThat(verdict.since()).isEqualTo(NOW - 12 * MINUTE);
        assertThat(verdict.title()).isEqualTo("vault has not answered for 12 minutes.");
        assertThat(verdict.when()).isEqualTo("This can wait until morning.");
        assertThat(verdict.text())
                .isEqualTo("The other four nodes keep working, and one more can fail."
                        + " vault catches up automatically when it reconnects.");
        assertThat(verdict.steps().getFirst().command()).isEqualTo("ssh 10.0.0.5 systemctl restart lockstep");
        assertThat(verdict.steps().getLast().page()).isEqualTo("nodes/vault");
        assertThat(last()).isEqualTo(new MemberCondition(Severity.OFF, "no answer for 12 minutes", null));
    }

    @Test
    void oneOfflineNodeOutOfThreeLeavesNoFaultTolerance() {
        well("web1", "web2");
        silent("vault", 12 * MINUTE);
        assertThat(verdict().when()).isEqualTo("The cluster cannot tolerate another failure until vault is back.");
        assertThat(verdict().text()).startsWith("The other two nodes keep working. vault catches up");
    }

    @Test
    void healthSummarySuggestsNoActionForABrieflyUnreachableNode() {
        well("web1", "web2");
        silent("vault", 4_000);
        assertThat(verdict().tone()).isEqualTo("busy");
        assertThat(verdict().title()).isEqualTo("vault has not answered for 4 seconds.");
        assertThat(verdict().steps()).isEmpty();
    }

    @Test
    void lossOfQuorumIsReportedAsUrgent() {
        well("web1", "studio");
        silent("web2", MINUTE);
        silent("build", MINUTE + 1000);
        silent("vault", MINUTE + 500);
        Verdict verdict = verdict();
        assertThat(verdict.kind()).isEqualTo("minority");
        assertThat(verdict.tone()).isEqualTo("now");
        assertThat(verdict.title()).isEqualTo("Replication is paused: 2 of 5 nodes are reachable, but 3 are needed.");
        assertThat(verdict.when()).isEqualTo("Act now.");
        assertThat(verdict.steps().getFirst().text())
                .isEqualTo("web2, build and vault stopped responding at the same time. Check the network first.");
        assertThat(verdict.steps().getLast().text())
                .isEqualTo("If the machines have failed, start any one of the three:");
        assertThat(verdict.warning()).contains("Do not create a new cluster");
        assertThat(verdict.also()).isEmpty();
    }

    @Test
    void fullDiskIsReportedWithTheNodeName() {
        well("web1", "web2");
        member(
                "studio",
                Speed.NONE,
                report -> report.setToPlace(1204)
                        .setRefused(100)
                        .setIsDiskFull(true)
                        .setPlacedIndex(3));
        Verdict verdict = verdict();
        assertThat(verdict.kind()).isEqualTo("full");
        assertThat(verdict.title()).isEqualTo("The disk of studio is full.");
        assertThat(verdict.text()).startsWith("1 204 entries cannot be written to that disk.");
        assertThat(verdict.also()).isEmpty();
        assertThat(last()).isEqualTo(new MemberCondition(Severity.LATER, "disk full", "1 204 entries pending"));
    }

    @Test
    void fullDiskOfTheStateDirectoryIsNamed() {
        member(
                "studio",
                Speed.NONE,
                report -> report.setStateDisk("/var (/dev/sdb1)")
                        .setIsDiskFull(true)
                        .setIsLogPaused(true));

        assertThat(verdict().text()).startsWith("The disk /var (/dev/sdb1) has no space");
        assertThat(last()).isEqualTo(new MemberCondition(Severity.LATER, "disk full", "replication paused"));
    }

    @Test
    void smallDiskThatTakesNoLargeFileIsReported() {
        well("web1", "web2");
        member(
                "studio",
                Speed.NONE,
                report -> report.setDiskBytes(1_000_000_000).setFreeBytes(55_000_000));
        assertThat(verdict().title()).isEqualTo("The disk of studio is nearly full.");
    }

    @Test
    void nearlyFullDiskIsReported() {
        well("web1", "web2");
        member("studio", Speed.NONE, report -> report.setDiskBytes(500_000_000).setFreeBytes(20_000_000));
        assertThat(verdict().title()).isEqualTo("The disk of studio is nearly full.");
        assertThat(last()).isEqualTo(new MemberCondition(Severity.LATER, "disk nearly full", "20.0 MB free"));

        change(last -> new MemberFacts(
                "studio",
                last.address(),
                true,
                true,
                NOW,
                last.report().toBuilder().setFreeBytes(32_000_000).build(),
                last.pace(),
                0,
                USUAL));
        assertThat(verdict().kind()).isEqualTo("well");
    }

    @Test
    void healthReportSuggestsRecoveryCommandsForMissingFiles() {
        well("web1", "web2");
        member(
                "studio",
                Speed.NONE,
                report -> report.setDeletionsHalted("31402 of 48213 entries are missing; ...")
                        .setMissing(31_402)
                        .setPlacedIndex(0)
                        .setFolder("/srv/shared"));
        Verdict verdict = verdict();
        assertThat(verdict.kind()).isEqualTo("halted");
        assertThat(verdict.title()).isEqualTo("studio is missing 31 402 of its 48 213 files.");
        assertThat(verdict.also()).isEmpty();

        assertThat(verdict.steps())
                .extracting(Advice::command)
                .containsExactly(
                        "ssh 10.0.0.3 findmnt -T /srv/shared",
                        "ssh 10.0.0.3 lockstep resume --restore",
                        "ssh 10.0.0.3 lockstep resume --deletions");
    }

    @Test
    void unmountedDiskIsReportedWithRecoverySteps() {
        well("web1", "web2");
        String reason = "the disk of photos is not mounted; to delete on all nodes what is missing there: "
                + "lockstep resume --deletions";
        member(
                "studio",
                Speed.NONE,
                report -> report.setDeletionsHalted(reason)
                        .setHaltCode(ErrorCode.FILES_MISSING.text())
                        .setFolder("/srv/shared"));
        assertThat(verdict().kind()).isEqualTo("halted");
        assertThat(verdict().text()).contains("the disk of photos is not mounted");
        assertThat(verdict().steps())
                .extracting(Advice::command)
                .containsExactly("ssh 10.0.0.3 findmnt -T /srv/shared", "ssh 10.0.0.3 lockstep resume --deletions");
    }

    @Test
    void healthReportSuggestsASysctlCommandWhenTheInotifyLimitIsReached() {
        member(
                "web1",
                Speed.NONE,
                report -> report.setWatchProblem("no inotify watches left: raise fs.inotify.max_user_watches (sysctl)")
                        .setWatchCode(ErrorCode.INOTIFY_WATCHES.text()));
        well("web2", "build");
        assertThat(verdict().kind()).isEqualTo("watch");
        assertThat(verdict().steps().getFirst().command()).isEqualTo("sysctl -w fs.inotify.max_user_watches=1048576");
    }

    @Test
    void unwritableFilesAreReportedWithTheReason() {
        well("web1", "web2");
        member("build", Speed.NONE, report -> report.setToPlace(3).setRefused(3).setRefusal("rename x: not permitted"));
        assertThat(verdict().kind()).isEqualTo("stuck");
        assertThat(verdict().title()).isEqualTo("3 entries cannot be written on build.");
        assertThat(verdict().text()).endsWith("Reason: rename x: not permitted.");
    }

    @Test
    void statusSummaryShowsTheProgressOfAJoiningNode() {
        well("web1", "web2");
        member(
                "web3",
                Speed.NONE,
                report -> report.setToPlace(28_800)
                        .setPlacedIndex(0)
                        .setCatchingUp(Wire.NodeReport.CatchingUp.newBuilder()
                                .setFiles(1_200)
                                .setFilesTotal(30_000)
                                .setBytes(9_600_000)
                                .setBytesTotal(240_000_000)
                                .setSecondsLeft(48)));
        String progress = "1 200 of 30 000 files, 9.6 MB of 240 MB, about 48 seconds left";

        assertThat(verdict().title()).isEqualTo("web3 is catching up. No action is needed.");
        assertThat(verdict().text()).isEqualTo("It has " + progress + ".");
        assertThat(verdict().done()).isEqualTo(1_200);
        assertThat(last()).isEqualTo(new MemberCondition(Severity.BUSY, "catching up", progress));
    }

    @Test
    void rapidlyChangingFileIsReported() {
        well("web1", "web2");
        member("host", Speed.NONE, report -> report.setPending(2).setChanging(1));

        assertThat(verdict().title()).isEqualTo("On host, 1 file changes faster than it can be read.");
        assertThat(last().note()).isEqualTo("1 file changes faster than it can be read");
    }

    @Test
    void laggingNodeIsReportedWithTheEstimatedTimeToCatchUp() {
        well("web1", "web2");
        member(
                "studio",
                new Speed(156, 156),
                report -> report.setPlacedIndex(COMMITTED - 1877).setStartedMillis(NOW - 40_000));
        busyFor(30_000);
        Verdict verdict = verdict();
        assertThat(verdict.kind()).isEqualTo("behind");
        assertThat(verdict.title()).isEqualTo("studio is catching up. No action is needed.");
        assertThat(verdict.text())
                .isEqualTo("It was started 40 seconds ago and is missing 1 877 of 184 220 changes. Catching up will"
                        + " take about 12 seconds.");
        assertThat(last())
                .isEqualTo(new MemberCondition(Severity.BUSY, "1 877 changes behind", "started 40 seconds ago"));
    }

    @Test
    void smallReplicationLagIsNotReportedUntilItLastsSeveralSeconds() {
        well("web1", "web2");
        member(
                "studio",
                Speed.NONE,
                report -> report.setPlacedIndex(COMMITTED - 300).setToPlace(300));
        assertThat(verdict().kind()).isEqualTo("well");
        assertThat(last()).isEqualTo(new MemberCondition(Severity.OK, "at work", "300 changes left"));
        busyFor(5_000);
        assertThat(verdict().kind()).isEqualTo("behind");
    }

    /// The folders must not be reported as equal if any of these is true of a member: (1) a commit is not yet
    /// written to its folder, (2) a local change is not yet committed, (3) a large file is still being read, or
    /// (4) its status report is late.
    @Test
    void busyOrSlowMemberPreventsReportingTheFoldersAsIdentical() {
        well("web1", "web2");
        List<Consumer<Wire.NodeReport.Builder>> differences = List.of(
                report -> report.setPlacedIndex(COMMITTED - 1),
                report -> report.setToPlace(1),
                report -> report.setPending(1),
                report -> report.setIsUnsettled(true));
        for (Consumer<Wire.NodeReport.Builder> difference : differences) {
            member("studio", Speed.NONE, difference);
            assertThat(verdict().kind()).isEqualTo("well");
            assertThat(verdict().title()).isEqualTo("All 3 nodes are online. The latest changes are being replicated.");
            assertThat(last().why()).isEqualTo("at work");
            entries = 0;
            assertThat(verdict().title()).doesNotContain("empty");
            entries = 1;
            members.removeLast();
        }
        well("studio");
        assertThat(verdict().title()).isEqualTo("All 3 nodes hold the same folder.");
        change(last -> new MemberFacts(
                "studio", last.address(), true, true, NOW - 2_000, last.report(), last.pace(), 0, USUAL));
        assertThat(verdict().title()).isEqualTo("All 3 nodes are online, but studio is slow to respond.");
    }

    private void busyFor(long millis) {
        change(last -> new MemberFacts(
                last.node(), last.address(), true, true, NOW, last.report(), last.pace(), millis, USUAL));
    }

    @Test
    void progressIsReportedDuringABurstOfChanges() {
        member("web1", new Speed(100, 2_800), report -> report.setToPlace(38_700));
        member("build", new Speed(100, 2_800), report -> report.setPending(38_000));
        well("web2");
        burstChanges = 100_000;
        Verdict verdict = verdict();
        assertThat(verdict.kind()).isEqualTo("burst");
        assertThat(verdict.title()).isEqualTo("100 000 changes are being replicated. No action is needed.");
        assertThat(verdict.text())
                .isEqualTo("Most of the changes come from build. 61 300 have reached every node."
                        + " The rest will take about 13 seconds at 2 800 per second.");
        assertThat(verdict.done()).isEqualTo(61_300);
        assertThat(verdict.total()).isEqualTo(100_000);
    }

    @Test
    void statusSummarySuggestsCreatingAFileIfTheFolderIsEmpty() {
        well("web1", "web2", "build");
        entries = 0;
        assertThat(verdict().kind()).isEqualTo("first");
        assertThat(verdict().title()).isEqualTo("All 3 nodes are ready, and the folder is empty.");
        assertThat(verdict().steps().getFirst().command()).isEqualTo("echo Hello > /srv/shared/hello.txt");
    }

    @Test
    void twoNodeClusterIsAdvisedToAddAServer() {
        well("web1");
        assertThat(verdict().title()).isEqualTo("web1 is the only node.");
        well("web2");
        assertThat(verdict().kind()).isEqualTo("alone");
        assertThat(verdict().title()).isEqualTo("Both nodes hold the same folder.");
        assertThat(verdict().text()).contains("Add a third server or a witness to tolerate one failure.");
    }

    @Test
    void titleOfTheHealthSummaryShowsTheMostUrgentProblem() {
        well("web1");
        member("web2", Speed.NONE, report -> report.setToPlace(7).setRefused(7).setIsDiskFull(true));
        silent("build", 3 * MINUTE);
        assertThat(verdict().kind()).isEqualTo("down");
        assertThat(verdict().also()).containsExactly("The disk of web2 is full.");
        change(last -> new MemberFacts(
                "build", last.address(), true, false, NOW - 2000, last.report(), last.pace(), 0, USUAL));
        assertThat(verdict().kind()).isEqualTo("full");
        assertThat(verdict().also()).containsExactly("build has not answered for 2 seconds.");
    }

    @Test
    void leaderElectionIsNotReportedAsLossOfQuorum() {
        member("web1", Speed.NONE, report -> report.setHasQuorum(false).setPending(14));
        well("web2", "build");
        assertThat(verdict().tone()).isEqualTo("busy");
        assertThat(verdict().title()).startsWith("The nodes are electing a leader.");
        assertThat(MemberCondition.of(members.getFirst(), facts()).why()).isEqualTo("14 changes to commit");
    }

    @Test
    void durationsSizesAndListsAreHumanReadable() {
        assertThat(Words.duration(1_000)).isEqualTo("1 second");
        assertThat(Words.duration(119_000)).isEqualTo("119 seconds");
        assertThat(Words.duration(3 * 24 * 60 * MINUTE)).isEqualTo("3 days");
        assertThat(Words.bytes(999)).isEqualTo("999 bytes");
        assertThat(Words.bytes(1_900)).isEqualTo("1.9 KB");
        assertThat(Words.bytes(212_000_000_000L)).isEqualTo("212 GB");
        assertThat(Words.list(List.of("a", "b", "c"))).isEqualTo("a, b and c");
        assertThat(Words.count(1, "file")).isEqualTo("1 file");
    }

    /// The incompatible version is reported even if no other member is reachable.
    @Test
    void incompatibleSoftwareVersionIsReportedBeforeOtherProblems() {
        well("web1");
        silent("web2", MINUTE);
        silent("build", MINUTE);
        misfits.add("web2 runs Lockstep 1, which cannot work with 3 on web1: upgrade web2");
        assertThat(verdict().title())
                .isEqualTo("web2 runs Lockstep 1, which cannot work with 3 on web1: upgrade web2.");
        assertThat(verdict().kind()).isEqualTo("minority");
    }

    @Test
    void unfinishedScanIsReportedEvenIfOnlyAFewChangesArePending() {
        well("web1", "web2");
        member("web3", Speed.NONE, report -> report.setPending(17).setIsFindingMore(true));
        change(last -> new MemberFacts(
                last.node(), last.address(), true, true, NOW, last.report(), last.pace(), 4_000, USUAL));

        Verdict verdict = Verdict.of(facts());

        assertThat(verdict.tone()).isEqualTo("busy");
        assertThat(verdict.title()).isEqualTo("At least 17 changes are pending. No action is needed.");
        assertThat(verdict.text()).startsWith("web3 has not finished scanning.");
        assertThat(verdict.total()).isNull();
    }

    @Test
    void moreOpenTopDirectoryIsAFindingBesideAMemberOfAnOlderVersion() {
        Wire.Top.Builder top = Wire.Top.newBuilder().setOwner("root").setGroup("root");
        member("web1", Speed.NONE, report -> report.setTop(top.setLists("u::rwx,g::-,o::-")));
        well("web2");
        member("web3", Speed.NONE, report -> report.setTop(top.setLists("u::rwx,g::rx,o::rx")));

        assertThat(ClusterFindings.of(facts())).singleElement().satisfies(found -> {
            assertThat(found.code).isEqualTo(FindingCode.FOLDER_MORE_OPEN);
            assertThat(found.node).isEqualTo("web3");
            assertThat(found.text).contains("root:root 755 on web3", "root:root 700 on web1");
        });
    }

    @Test
    void manualExplainsEveryCodeWithItsSeverity() throws IOException {
        String page = Files.readString(Path.of("docs/troubleshooting.md"));

        assertThat(FindingCode.values())
                .allSatisfy(code ->
                        assertThat(page).containsPattern("`" + code.text() + "`[^|]*\\| " + code.severity.text()));
    }

    @Test
    void noticesLeaveTheClusterHealthyAndHideTheirPathsFromGuests() {
        well("web1", "web2");
        conflicts = 1;
        member(
                "web3",
                Speed.NONE,
                report -> report.putConditions("bits-dropped", "payroll")
                        .putConditions("similar-names", "payroll")
                        .putConditions("database-unprotected", "payroll")
                        .putConditions("of-a-newer-version", "payroll"));

        assertThat(verdict().code()).isEqualTo("healthy");
        assertThat(last().tone()).isEqualTo(Severity.OK);
        assertThat(ClusterView.of(facts()).findings())
                .noneMatch(Finding::needsAction)
                .extracting(Finding::key)
                .containsExactly(
                        "database-unprotected web3", "bits-dropped web3", "similar-names cluster", "conflicts cluster");
        assertThat(ClusterView.of(facts())).asString().contains("payroll");
        assertThat(ClusterView.of(facts().withoutReasons())).asString().doesNotContain("payroll");
    }

    @Test
    void everyProblemIsListedWithANextStep() {
        member("web1", Speed.NONE, report -> report.addFailingHooks("reload").putConditions("unreadable", "a"));
        member("web2", Speed.NONE, report -> report.putConditions("database-contested", "b"));
        silent("web3", MINUTE);

        assertThat(ClusterView.of(facts()).findings())
                .allMatch(one -> one.needsAction() && !one.steps().isEmpty())
                .extracting(Finding::key)
                .containsExactly("database-contested web2", "member-down web3", "unreadable web1", "hook-failing web1");
    }

    @Test
    void oldDataUnderAProgramCannotWait() {
        member("web1", Speed.NONE, report -> report.setToPlace(1).setRefused(1).putConditions("unwritable", "leases"));
        member("web2", Speed.NONE, report -> report.putConditions("database-not-copied", "app.db"));
        member(
                "web3",
                Speed.NONE,
                report -> report.setToPlace(1).setRefused(1).putConditions("database-conflict", "app (conflict).db"));

        assertThat(ClusterView.of(facts()).findings())
                .extracting(one -> one.key() + " " + one.severity())
                .containsExactly(
                        "database-not-copied web2 now",
                        "unwritable web1 now",
                        "database-conflict cluster later",
                        "unwritable web3 later");
    }

    @Test
    void electionThatDoesNotEndIsUrgent() {
        for (String node : List.of("web1", "web2", "web3")) {
            member(node, Speed.NONE, report -> report.setHasQuorum(false).setLeaderlessMillis(MINUTE));
        }

        assertThat(verdict().code()).isEqualTo("no-leader");
        assertThat(verdict().tone()).isEqualTo("now");
    }
}

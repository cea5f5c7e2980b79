package dev.lockstep.replication.order;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class OrderRulesTest {
    private static final long SECOND = 1_000_000_000L;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        # earlier changes                               | the change                  | seconds | its verdict
        # the change has an obstacle of its own
        other x                                         | new_file a/f                | 0       | send
        other x                                         | edit a/f !COPYING           | 600     | COPYING a/f
        other x                                         | edit a/f unlisted           | 1       | UNSCANNED a/f
        other x                                         | edit a/f unlisted           | 2       | send
        # files
        edit a/b/e !COPYING                             | edit c/f                    | 1       | EARLIER_FILE a/b/e
        edit a/b/e !COPYING                             | new_file c/f                | 2       | send
        edit a/b/e !COPYING                             | edit a/b/f                  | 2       | send
        edit a/b/e !COPYING                             | new_file a/b/f              | 600     | EARLIER_FILE a/b/e
        edit a/b/e !COPYING                             | new_file a/f                | 600     | EARLIER_FILE a/b/e
        edit a/b/e !COPYING                             | new_file a/b/c/f            | 2       | send
        edit a/b/e !COPYING from:n1                     | new_file a/f from:n2        | 0       | send
        edit a/b/e !COPYING                             | new_file a/f from:n2        | 0       | EARLIER_FILE a/b/e
        edit a/b/e !NO_SPACE                            | new_file a/b/f              | 0       | send
        edit a/b/e !STUCK                               | new_file a/b/f              | 0       | send
        open_file a/b/e !UNREAD                         | new_file a/b/f              | 0       | send
        # a slow file
        edit a/b/e !COPYING slow                        | new_file a/f                | 0       | send
        edit a/b/e !COPYING slow                        | edit a/b/f                  | 0       | send
        edit a/b/e !COPYING slow                        | new_file a/b/f              | 59      | EARLIER_FILE a/b/e
        edit a/b/e !COPYING slow                        | new_file a/b/f              | 60      | send
        edit a/b/e !COPYING slow; new_file a/b/g        | new_file a/f                | 0       | send
        # a bulk copy
        new_file a/e !COPYING                           | new_file c/f beside         | 0       | send
        new_file a/e !COPYING                           | new_file f beside           | 0       | EARLIER_FILE a/e
        new_file d/e !COPYING beside                    | new_file c/f beside         | 1       | EARLIER_FILE d/e
        # symlinks
        new_file r/2/f !COPYING slow                    | symlink now >r/2            | 600     | LINK_TARGET r/2/f
        new_file r/2/f !NO_SPACE                        | symlink now >r/2            | 600     | LINK_TARGET r/2/f
        new_file r/2/f !COPYING                         | symlink now >r/2/f          | 600     | LINK_TARGET r/2/f
        new_file r/1/f !COPYING                         | symlink now >r/2            | 0       | send
        open_file r/2/log !UNREAD                       | symlink now >r/2            | 0       | send
        other r !NOT_PLANNED                            | symlink now >r/2            | 0       | LINK_TARGET r
        new_file r/2/f !COPYING @1..3                   | symlink now >r/2 @2         | 0       | LINK_TARGET r/2/f
        new_file r/2/f !COPYING @3                      | symlink now >r/2 @2         | 0       | send
        # deletions
        new_file a/b/e !COPYING                         | deletion a/c/f              | 600     | EARLIER_CHANGE a/b/e
        new_file e !COPYING                             | deletion a/c/f              | 600     | EARLIER_CHANGE e
        new_file b/e !COPYING                           | deletion a/c/f              | 0       | send
        new_file a/e !COPYING @3                        | deletion a/f @2             | 0       | send
        edit a/e !COPYING @1..3                         | deletion a/f @2             | 0       | EARLIER_CHANGE a/e
        new_file a/e !COPYING slow                      | deletion a/f                | 59      | EARLIER_CHANGE a/e
        new_file a/e !COPYING slow                      | deletion a/f                | 60      | send
        new_file a/e !NO_SPACE                          | deletion a/f                | 0       | send
        new_file a/e !COPYING                           | other a/f                   | 0       | send
        new_file r2/f !COPYING slow; symlink now >r2    | deletion r1/f               | 600     | EARLIER_CHANGE r2/f
        new_file r2/f !UNWRITABLE; symlink now >r2 <r1  | deletion x/f                | 600     | EARLIER_CHANGE r2/f
        new_file r2/f !NO_SPACE; symlink now >r2 <r1    | deletion r1/f               | 600     | EARLIER_CHANGE r2/f
        new_file r2/f !NO_SPACE; symlink now >r2 <r1    | deletion x/f                | 0       | send
        # ordered directories
        new_file repo/a/e !COPYING slow                 | edit repo/b/f               | 600     | ORDERED_DIRECTORY repo/a/e
        new_file repo/a/e !UNWRITABLE                   | other repo/f                | 600     | ORDERED_DIRECTORY repo/a/e
        new_file repo/a/e !FETCHING from:n1             | edit repo/f from:n2         | 600     | ORDERED_DIRECTORY repo/a/e
        deletion repo/e !HALTED                         | new_file repo/f             | 600     | ORDERED_DIRECTORY repo/e
        new_file repo/e !COPYING                        | new_directory repo/d        | 600     | ORDERED_DIRECTORY repo/e
        new_file repo/e !NOT_PLANNED                    | new_directory repo/d        | 0       | send
        new_file repo/e !COPYING                        | open_file repo/log          | 0       | send
        open_file repo/log !UNREAD                      | edit repo/f                 | 0       | send
        new_file a/repo/e !UNWRITABLE; edit a/repo/g    | new_file a/f                | 0       | send
        new_file a/repo/e !UNWRITABLE                   | new_file b/repo/f           | 0       | send
        # batches: the earlier changes wait for the later ones
        skipped repo/x @1..4; new_file repo/pack !COPYING @3 | edit repo/ref @2       | 600     | ORDERED_DIRECTORY repo/pack
        skipped repo/x @1..3; new_file repo/pack !COPYING @4 | edit repo/ref @2       | 600     | send
        edit repo/data !UNREAD @1..3                    | new_file repo/done @2       | 600     | ORDERED_DIRECTORY repo/data
        """)
    void fileChangeWaitsOnlyForChangesThatItMayDependOn(String earlier, String change, long seconds, String expected) {
        List<PendingChange<String>> changes = ChangeText.parse(earlier + ";" + change);
        OrderPass<String> pass = new OrderPass<>(changes, _ -> true, seconds * SECOND);
        Map<String, OrderVerdict> verdicts = new HashMap<>();
        pass.turns().forEach(turn -> verdicts.put(turn.change().subject(), pass.decide(turn)));

        String verdict = verdicts.get(changes.getLast().subject()) instanceof OrderVerdict.Hold hold
                ? hold.reason() + " " + hold.cause().path()
                : "send";

        assertThat(verdict).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        # changes                                       | milliseconds until the next pass
        edit a/e !COPYING                               | -1
        edit a/e !COPYING; edit b/f                     | 50
        edit a/e !UNDECIDED; edit b/f                   | 2000
        edit a/e !COPYING slow; deletion a/f            | 60000
        edit repo/e !UNWRITABLE; edit repo/f            | -1
        edit a/e !NOT_PLANNED                           | 50
        """)
    void retryDelayDependsOnWhyAFileChangeIsBlocked(String changes, long millis) {
        OrderPass<String> pass = new OrderPass<>(ChangeText.parse(changes), _ -> true, 0);
        pass.turns().forEach(pass::decide);

        assertThat(pass.retryAt().orElse(-1_000_000) / 1_000_000).isEqualTo(millis);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        deletion repo/a; new_file repo/b                         | repo/a repo/b
        edit repo/ref @1..4; deletion repo/a @2; new_file repo/b @3 | repo/b repo/ref repo/a
        edit other @1..4; deletion repo/a @2; new_file repo/b @3 | repo/a repo/b other
        symlink now >r @1..4; deletion repo/a @2                 | now repo/a
        append repo/log @1..4; edit repo/ref @2; new_file repo/b @3 | repo/b repo/log repo/ref
        new_file r/f @1..4; symlink now >r @2; deletion old @3   | r/f now old
        """)
    void symlinksAndDeletionsAreSentAfterFilesWithEarlierUnsentEdits(String changes, String order) {
        assertThat(new OrderPass<>(ChangeText.parse(changes), _ -> true, 0).turns())
                .map(turn -> turn.change().subject())
                .containsExactly(order.split(" ", -1));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # queued                  | the change                | may it be proposed first?
            new_file a/b/e bulk       | edit a/c/f beside         | true
            new_file a/b/e bulk       | new_file a/c/f beside     | true
            new_file a/b/e bulk       | edit a/f beside           | true
            new_file a/b/e bulk       | new_file a/DONE beside    | false
            new_file a/b/e bulk       | edit a/b/f beside         | false
            new_file a/b/e bulk       | edit c/f                  | false
            new_file a/b/e bulk       | edit repo/f beside        | false
            new_file a/b/e bulk       | symlink c/l >a/b beside   | false
            new_file a/b/e bulk       | deletion c/f beside       | false
            edit a/e beside           | edit c/f beside           | false
            deletion a/b/e            | edit a/c/f                | true
            other a/b/e               | edit a/c/f                | true
            other a                   | new_file a/c/f            | false
            symlink a/l >b            | edit c/f                  | false
            """)
    void onlyAnUnrelatedSaveIsProposedAheadOfBulkWork(String queued, String change, boolean expected) {
        List<PendingChange<String>> both = ChangeText.parse(queued + ";" + change);

        assertThat(OrderRules.mayOvertake(both.getLast(), both.getFirst())).isEqualTo(expected);
    }
}

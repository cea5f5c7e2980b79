package dev.lockstep.disk.folder.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PlainModeTest {
    private static final int MIRROR = 99;
    private static final List<Set<Integer>> MEMBERSHIPS = List.of(
            Set.of(), Set.of(1), Set.of(2), Set.of(3), Set.of(1, 2), Set.of(1, 3), Set.of(2, 3), Set.of(1, 2, 3));

    private record Original(AccessList access, int owner, int group) {
        PlainMode plain() {
            // The ACL has ids here, so that it can be checked without any accounts.
            String lists = access.named().isEmpty() ? "" : "," + access;
            return PlainMode.ofReplicated(access.modeAlone(), "+" + group + lists);
        }

        boolean allows(int right, int user, Set<Integer> groups) {
            return access.allows(right, user, groups, owner, group);
        }
    }

    @Test
    void copyOfADirectoryGivesNobodyARightThatTheOriginalOrItsParentsDeny() {
        Random random = new Random(1);
        for (int round = 0; round < 5_000; round++) {
            List<Original> path = new ArrayList<>(List.of(original(random)));
            PlainMode effective = path.getFirst().plain();
            while (random.nextBoolean()) {
                path.add(original(random));
                effective = path.getLast().plain().below(effective);
            }
            int group = 1 + random.nextInt(3);
            int mode = PlainMode.decode(effective.encode()).onCopyOfGroup(Integer.toString(group));
            requireNoGain(path, new Original(AccessList.of(mode), MIRROR, group));
        }
    }

    private static void requireNoGain(List<Original> path, Original copy) {
        for (int user = 1; user <= 4; user++) {
            for (Set<Integer> groups : MEMBERSHIPS) {
                for (int right : List.of(1, 2, 4)) {
                    int who = user;
                    boolean isAllowed = path.getLast().allows(right, who, groups)
                            && path.subList(0, path.size() - 1).stream().allMatch(one -> one.allows(1, who, groups));
                    assertThat(isAllowed || !copy.allows(right, who, groups))
                            .as("right %d of user %d in %s on %s, a copy of %s", right, who, groups, copy, path)
                            .isTrue();
                }
            }
        }
    }

    private static Original original(Random random) {
        List<String> rules = new ArrayList<>();
        for (String who : random.nextBoolean()
                ? List.of("u:", "g:", "o:")
                : List.of("u:", "u:" + (1 + random.nextInt(3)), "g:", "g:" + (1 + random.nextInt(3)), "m:", "o:")) {
            rules.add(who + ":"
                    + List.of("rwx", "rwx", "rwx", "rx", "rx", "rw", "r", "x", "-")
                            .get(random.nextInt(9)));
        }
        return new Original(AccessList.parse(rules), 1 + random.nextInt(3), 1 + random.nextInt(3));
    }

    @ParameterizedTest
    @CsvSource({
        "644, staff, kiosk, 644",
        "755, staff, '', 755",
        "664, staff, kiosk, 644",
        "640, staff, staff, 640",
        "640, +0, root, 640",
        "640, +1001, 1001, 640",
        "640, +1001, kiosk, 600",
        "1777, root, root, 755",
        "2775, staff, staff, 775"
    })
    void copyKeepsThePermissionsThatAreSafe(String mode, String group, String local, String expected) {
        assertThat(PlainMode.ofReplicated(Integer.parseInt(mode, 8), group).onCopyOfGroup(local))
                .isEqualTo(Integer.parseInt(expected, 8));
    }

    @Test
    void publicDirectoryBelowADirectoryOfOneGroupRemainsOpenToThatGroup() {
        PlainMode site = PlainMode.ofReplicated(0755, "root").below(PlainMode.ofReplicated(0710, "www data"));

        assertThat(PlainMode.decode(site.encode()).onCopyOfGroup("www data")).isEqualTo(0750);
    }
}

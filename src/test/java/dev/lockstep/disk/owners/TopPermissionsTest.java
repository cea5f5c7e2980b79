package dev.lockstep.disk.owners;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.disk.folder.metadata.AccessList;
import dev.lockstep.disk.folder.metadata.AccessLists;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TopPermissionsTest {
    private static final int ROUNDS = 3000;
    /// The random directories use the ids from 1 to this number, for users and for groups.
    private static final int IDS = 3;
    private static final List<String> RIGHTS = List.of("-", "-", "x", "rx", "rx", "rwx", "rwx", "w");

    /// @param text a directory such as `alice:staff 2770`
    private static TopPermissions top(String text) {
        String[] words = text.split("[: ]", -1);
        int mode = Integer.parseInt(words[2], 8);
        AccessLists lists = new AccessLists(AccessList.of(mode), AccessList.NONE);
        return new TopPermissions(words[0], words[1], mode & ~0777, lists, false, words[0].equals("node"));
    }

    @ParameterizedTest
    @CsvSource({
        "root:root 755,   root:root 700,    root:root 700",
        "root:root 755,   root:root 711,    root:root 711",
        "root:root 755,   root:staff 750,   root:staff 750",
        "root:root 755,   alice:staff 2770, alice:staff 2750",
        "root:games 750,  root:staff 750,   root:staff 700",
        "bob:bob 700,     alice:alice 700,  alice:alice 700",
        "root:root 777,   root:root 1777,   root:root 1777",
        "root:root 755,   root:games 705,   root:games 705",
        "node:node 755,   alice:staff 750,  node:staff 750"
    })
    void moreOpenDirectoryIsNarrowed(String own, String limit, String narrowed) {
        assertThat(top(own).isMoreOpenThan(top(limit))).isTrue();
        assertThat(top(own).narrowedTo(top(limit)).text()).isEqualTo(narrowed);
    }

    @ParameterizedTest
    @CsvSource({
        "root:root 700,  root:root 755",
        "root:root 755,  alice:alice 755",
        "root:staff 750, root:root 755",
        "root:root 755,  root:staff 2775",
        "node:node 755,  root:root 755",
        "node:node 700,  alice:alice 700",
        "root:root 1777, root:root 1777"
    })
    void directoryThatGivesNobodyAnotherRightIsNotMoreOpen(String own, String limit) {
        assertThat(top(own).isMoreOpenThan(top(limit))).isFalse();
    }

    @Test
    void everyAdditionalRightIsDetectedAndRemoved() {
        Random random = new Random(1);
        int harmless = 0;
        for (int round = 0; round < ROUNDS; round++) {
            TopPermissions own = random(random);
            TopPermissions limit = random(random);
            TopPermissions narrowed = own.narrowedTo(limit);
            assertThat(own.isMoreOpenThan(own)).as("%s", own).isFalse();
            assertThat(rights(limit)).as("%s within %s", own, limit).containsAll(rights(narrowed));
            assertThat(narrowed.isMoreOpenThan(limit))
                    .as("%s within %s", own, limit)
                    .isFalse();
            if (!own.isMoreOpenThan(limit)) {
                harmless++;
                assertThat(rights(limit)).as("%s beside %s", own, limit).containsAll(rights(own));
            }
        }
        assertThat(harmless).isGreaterThan(20);
    }

    @Test
    void nobodyGainsARightIfTheGroupCannotBeSet() {
        Random random = new Random(2);
        for (int round = 0; round < ROUNDS; round++) {
            TopPermissions wanted = random(random);
            TopPermissions given = new TopPermissions(
                    wanted.owner(), id(random), 0, wanted.withoutGroup().lists(), true, false);
            assertThat(rights(wanted)).as("%s as %s", wanted, given).containsAll(rights(given));
        }
    }

    private static String id(Random random) {
        return Integer.toString(1 + random.nextInt(IDS));
    }

    private static TopPermissions random(Random random) {
        StringBuilder text = new StringBuilder("u::rwx,g::" + someRights(random) + ",o::" + someRights(random));
        for (int named = random.nextInt(3); named > 0; named--) {
            text.append(random.nextBoolean() ? ",u:" : ",g:").append(id(random) + ":" + someRights(random));
            text.append(",m::").append(someRights(random));
        }
        return new TopPermissions(id(random), id(random), 0, AccessLists.parse(text.toString()), true, false);
    }

    private static String someRights(Random random) {
        return RIGHTS.get(random.nextInt(RIGHTS.size()));
    }

    /// Lists what each user may do in each combination of groups. The last user is in no ACL.
    private static Set<String> rights(TopPermissions top) {
        Set<String> rights = new HashSet<>();
        int owner = Integer.parseInt(top.owner());
        int group = Integer.parseInt(top.group());
        for (int combination = 0; combination < 1 << IDS; combination++) {
            int bits = combination;
            Set<Integer> groups = Set.copyOf(IntStream.rangeClosed(1, IDS)
                    .filter(id -> (bits >> (id - 1) & 1) != 0)
                    .boxed()
                    .toList());
            for (int user = 1; user <= IDS + 1; user++) {
                for (int right : List.of(LocalUsers.READ, LocalUsers.WRITE, LocalUsers.SEARCH)) {
                    if (top.lists().access().allows(right, user, groups, owner, group)) {
                        rights.add("user " + user + " in groups " + bits + " has " + right);
                    }
                }
            }
        }
        return rights;
    }
}

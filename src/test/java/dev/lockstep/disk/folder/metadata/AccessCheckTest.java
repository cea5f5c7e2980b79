package dev.lockstep.disk.folder.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the access check algorithm of acl(5). The file belongs to user 1 and group 10.
final class AccessCheckTest {
    @ParameterizedTest
    @CsvSource({
        // The first matching rule decides, even if a later rule would grant more.
        "u::-;g::rw;o::rw,                       1, 10,    4, false",
        "u::rw;g::-;o::rw,                       2, 10,    4, false",
        "u::rw;g::r;o::-,                        2, 10,    4, true",
        "u::rw;g::r;o::-,                        2, 10,    6, false",
        "u::rw;g::-;o::r,                        2, 11,    4, true",
        "u::rw;u:2:r;g::-;m::r;o::-,             2, 11,    4, true",
        "u::rw;u:2:rw;g::-;m::r;o::-,            2, 11,    2, false",
        "u::rw;u:2:-;g::rw;m::rw;o::rw,          2, 10,    4, false",
        "u::rw;g::r;g:11:w;m::rw;o::-,           2, 10 11, 4, true",
        "u::rw;g::r;g:11:w;m::rw;o::-,           2, 10 11, 6, false",
        "u::rw;g::r;g:11:rw;m::r;o::rw,          2, 11,    2, false"
    })
    void firstMatchingAclEntryDecidesAccess(String rules, int user, String groups, int wanted, boolean isAllowed) {
        AccessList list = AccessList.parse(List.of(rules.split(";")));
        Set<Integer> member = Set.copyOf(
                Arrays.stream(groups.split(" ")).map(Integer::valueOf).toList());
        assertThat(list.allows(wanted, user, member, 1, 10)).isEqualTo(isAllowed);
    }
}

package dev.lockstep.disk.folder.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class AccessListsTest {
    private static final String PAYROLL = "u::rw,u:games:r,g::-,m::r,o::-";

    @Test
    void aclIsEncodedAsASuffixOfTheGroupName() {
        String replicated = AccessLists.parse(PAYROLL).behind("staff");
        assertThat(replicated).isEqualTo("staff," + PAYROLL);
        assertThat(AccessLists.groupIn(replicated)).isEqualTo("staff");
        assertThat(AccessLists.in(replicated)).hasToString(PAYROLL);
        assertThat(AccessLists.groupIn("," + PAYROLL)).isEmpty();
        assertThat(AccessLists.in("," + PAYROLL)).hasToString(PAYROLL);
    }

    @Test
    void groupNameWithACommaIsNotParsedAsAnAcl() {
        for (String name : new String[] {"staff", "sales, EMEA", "a,u:games", "a,u:games:q", "a,", ""}) {
            assertThat(AccessLists.groupIn(name)).isEqualTo(name);
            assertThat(AccessLists.in(name).isEmpty()).as(name).isTrue();
        }
    }

    @Test
    void aclThatIsTooLongOrAmbiguousIsNotReplicated() {
        assertThat(AccessLists.parse(PAYROLL).behind("a,b"))
                .as("the group name contains a comma")
                .isEqualTo("a,b");
        String many = IntStream.range(0, 40_000)
                .mapToObj(one -> "u:user" + one + ":r")
                .collect(Collectors.joining(","));
        assertThat(AccessLists.parse("u::rw,g::r,m::r,o::-," + many).behind("staff"))
                .isEqualTo("staff");
    }

    @Test
    void aclSurvivesARoundTripThroughTheKernelFormat() {
        for (String text : new String[] {"u::rwx,u:10:-,u:5:r,g::rw,g:60:wx,m::rwx,o::x", "u::rw,g::r,m::r,o::-"}) {
            AccessList list = AccessLists.parse(text).access();
            assertThat(AccessList.decode(list.encode())).hasToString(text).isEqualTo(list);
        }
        assertThat(AccessList.NONE.encode().remaining()).isEqualTo(4);
    }

    @Test
    void longestAclOfTheKernelIsKeptWhole() {
        String many = IntStream.range(0, 8187)
                .mapToObj(one -> "g:" + (100_000 + one) + (one == 7 ? ":r" : ":rw"))
                .collect(Collectors.joining(","));
        AccessLists lists = AccessLists.parse("u::rw,g::rw,m::rw,o::r," + many);
        assertThat(AccessList.decode(lists.access().encode())).isEqualTo(lists.access());
        assertThat(AccessLists.in(lists.behind("staff"))).isEqualTo(lists);
    }

    /// On a file system without ACLs, the permission bits must not give anybody more access than the ACL did.
    @Test
    void replacingAnAclWithPermissionBitsGrantsNoExtraAccess() {
        Map<String, Integer> modes = Map.of(
                PAYROLL,
                0600,
                "u::rw,u:games:-,g::r,m::r,o::r",
                0600,
                "u::rwx,g::rwx,g:staff:rx,m::rwx,o::x",
                0771,
                "u::rwx,g::rx,g:staff:rwx,m::rwx,o::rx",
                0755,
                "u::rwx,g::rx,g:interns:-,m::rwx,o::rx",
                0750,
                "u::rw,u:games:rw,g::rw,m::r,o::-",
                0640);
        modes.forEach(
                (text, mode) -> assertThat(AccessLists.parse(text).access().modeAlone())
                        .as(text)
                        .isEqualTo(mode));
    }

    @Test
    void chmodOnANodeWithoutAclSupportUpdatesTheReplicatedAcl() {
        AccessList payroll = AccessLists.parse(PAYROLL).access();
        assertThat(payroll.under(0600)).isEqualTo(payroll);
        assertThat(payroll.under(0700)).hasToString("u::rwx,u:games:r,g::-,m::r,o::-");
        assertThat(payroll.under(0604)).hasToString("u::rw,u:games:r,g::-,m::r,o::r");
        AccessList shared =
                AccessLists.parse("u::rw,u:games:rw,g::rw,m::rw,o::r").access();
        assertThat(shared.modeAlone()).isEqualTo(0664);
        assertThat(shared.under(0600)).hasToString("u::rw,u:games:rw,g::-,m::-,o::-");
    }

    @Test
    void removingAnUnknownGroupFromAnAclGrantsNoExtraAccess() {
        AccessList list =
                AccessLists.parse("u::rw,u:games:r,g::r,g:interns:-,m::r,o::r").access();
        assertThat(list.translated(who -> who.equals("u:games") ? "u:5" : ""))
                .hasToString("u::rw,u:5:r,g::r,m::r,o::-");
        assertThat(list.translated(who -> who.equals("g:interns") ? "g:60" : ""))
                .hasToString("u::rw,g::r,g:60:-,m::r,o::r");
    }

    @Test
    void editingAnAclPreservesEntriesForUsersUnknownOnThisNode() {
        AccessList agreed = AccessLists.parse("u::rw,u:games:r,u:stranger:rw,g::-,m::rw,o::-")
                .access();
        AccessList left = AccessLists.parse("u::rw,u:games:r,g::-,m::rw,o::-").access();
        AccessList now = AccessLists.parse("u::rw,u:mail:r,g::-,m::r,o::-").access();
        assertThat(now.completed(agreed, left)).hasToString("u::rw,u:mail:r,u:stranger:rw,g::-,m::r,o::-");
        assertThat(AccessList.NONE.completed(agreed, AccessList.NONE)).isEqualTo(agreed);
        assertThat(AccessList.NONE.completed(agreed, left).isEmpty()).isTrue();
    }
}

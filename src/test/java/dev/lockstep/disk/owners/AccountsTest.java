package dev.lockstep.disk.owners;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import org.junit.jupiter.api.Test;

final class AccountsTest {
    private static final int NAMELESS = 987_654;
    private static final int LARGE = (int) 4_000_000_000L;

    private final Accounts users = new Accounts(MachineAccounts.SYSTEM.users(), System::nanoTime, () -> false);

    @Test
    void fileOwnerIsReplicatedAsAUidIfItHasNoUsername() {
        for (int id : new int[] {NAMELESS, LARGE}) {
            String agreed = users.agreedName(id);
            assertThat(agreed).isEqualTo("+" + Integer.toUnsignedString(id));
            assertThat(users.id(agreed)).isEqualTo(id);
        }
        assertThat(users.agreedName(0)).isEqualTo("root");
        assertThat(users.agreedName(Accounts.UNKNOWN)).isEmpty();
    }

    @Test
    void invalidNumericOwnerIsTreatedAsUnknown() {
        for (String name :
                new String[] {"+00", "+01", "+", "+4294967295", "+4294967296", "+99999999999", "+1a", "+-1"}) {
            assertThat(users.id(name)).as(name).isEqualTo(Accounts.UNKNOWN);
        }
        assertThat(users.id(String.valueOf(NAMELESS)))
                .as("a bare number is a name in some directory services")
                .isEqualTo(Accounts.UNKNOWN);
    }

    @Test
    void uidWithoutAnAccountCanOwnNewFiles() {
        LocalUsers here = new LocalUsers(System::nanoTime);
        Attributes owned = here.ofNew(NAMELESS, Kind.FILE, new Stamp(Kind.DIRECTORY, 0, 1, 0, 0, 0, 0, 0777, 2, 0, 0));
        assertThat(owned.owner()).isEqualTo("+" + NAMELESS);
        assertThat(here.isOwner(NAMELESS, owned)).isTrue();
        assertThat(here.may(NAMELESS, LocalUsers.WRITE, owned)).isTrue();
        assertThat(here.may(NAMELESS + 1, LocalUsers.WRITE, owned)).isFalse();
    }
}

package dev.lockstep.cluster.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class AdmissionsTest {
    private static final NodeId SERVER = new NodeId("server2");
    private static final StoreId FIRST = new StoreId("1".repeat(32));
    private static final StoreId SECOND = new StoreId("2".repeat(32));

    private final Catalog catalog = new Catalog(new MemoryStore());

    private void apply(Command command) {
        catalog.apply(catalog.appliedIndex() + 1, Commands.encode(command));
    }

    private static Digest secret(int number) {
        return Digest.of(Bytes.utf8("secret " + number));
    }

    private Optional<Long> until(int number) {
        return catalog.read(view -> view.invitedUntil(secret(number)));
    }

    private Optional<StoreId> admitted() {
        return catalog.read(view -> view.admitted(SERVER));
    }

    @Test
    void invitationCanBeUsedOnlyOnce() {
        apply(new Command.Invite(secret(1), 1000));
        assertThat(until(1)).contains(1000L);
        apply(new Command.Admit(secret(1), SERVER, FIRST));
        apply(new Command.Admit(secret(1), SERVER, SECOND));
        assertThat(admitted()).contains(FIRST);
        assertThat(until(1)).isEmpty();
    }

    @Test
    void serverCannotJoinWithAnUnknownSecret() {
        apply(new Command.Invite(secret(1), 1000));
        apply(new Command.Admit(secret(2), SERVER, FIRST));
        assertThat(admitted()).isEmpty();
        assertThat(until(1)).isPresent();
    }

    @Test
    void invitationWithTheEarliestExpiryIsDroppedWhenTheListIsFull() {
        for (int number = 0; number <= Admissions.INVITATIONS_MAX; number++) {
            apply(new Command.Invite(secret(number), 1000 + number));
        }
        assertThat(until(0)).isEmpty();
        assertThat(until(1)).isPresent();
    }
}

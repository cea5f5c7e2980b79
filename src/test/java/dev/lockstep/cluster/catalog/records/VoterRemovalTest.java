package dev.lockstep.cluster.catalog.records;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.Commands;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/// Tests the catalog record that allows only one voter to be removed at a time. Log format 6 added this record.
final class VoterRemovalTest {
    private static final VoterRemoval OF_A = preparing("a");
    private static final VoterRemoval OF_B = preparing("b");

    private final Catalog catalog = new Catalog(new MemoryStore());

    private static VoterRemoval preparing(String name) {
        NodeId node = new NodeId(name);
        return new VoterRemoval(
                VoterRemoval.Stage.PREPARING, node, new StoreId(name.repeat(16)), node, Optional.empty());
    }

    private static Bytes step(long after, VoterRemoval removal) {
        return Commands.encode(new Command.StepRemoval(after, removal));
    }

    private boolean isBarred(VoterRemoval removal) {
        return catalog.read(view -> view.lostStores(removal.node())).contains(removal.store());
    }

    @Test
    void secondConcurrentVoterRemovalIsIgnored() {
        var _ = catalog.apply(1, step(0, OF_A));
        var _ = catalog.apply(2, step(0, OF_B));
        assertThat(catalog.read(Catalog.View::removal)).contains(new VoterRemoval.Recorded(OF_A, 1));
        assertThat(isBarred(OF_A)).isFalse();

        var _ = catalog.apply(3, step(1, OF_A.at(VoterRemoval.Stage.DECIDED)));
        assertThat(isBarred(OF_A)).isTrue();
    }

    @Test
    void staleVoterRemovalCommandDoesNotBanTheVoter() {
        var _ = catalog.apply(1, step(0, OF_A));
        var _ = catalog.apply(2, step(1, OF_B));
        var _ = catalog.apply(3, step(1, OF_A.at(VoterRemoval.Stage.DECIDED)));
        assertThat(catalog.read(Catalog.View::removal)).contains(new VoterRemoval.Recorded(OF_B, 2));
        assertThat(isBarred(OF_A)).isFalse();
    }

    @Test
    void voterRemovalCommandRequiresEncodingVersionSix() {
        Bytes command = CommandCodec.encode(new Command.StepRemoval(7, OF_A), 6);
        assertThat(CommandCodec.decode(command)).contains(new Command.StepRemoval(7, OF_A));
        byte[] older = command.unsafeArray().clone();
        older[1] = 5;
        assertThat(CommandCodec.decode(Bytes.wrap(older))).isEmpty();
    }
}

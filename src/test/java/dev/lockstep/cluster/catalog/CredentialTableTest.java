package dev.lockstep.cluster.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.records.ClusterCredential;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CredentialTableTest {
    private final Catalog catalog = new Catalog(new MemoryStore());

    @Test
    void replacementInvalidatesTheOldSecretAndNoSecretHasTwoNames() {
        ClusterCredential old = add("kiosks", "first");
        ClusterCredential current = add("kiosks", "second");
        add("kiosks", "second");
        add("thief", "second");

        assertThat(all(catalog)).containsExactly(current);
        assertThat(catalog.<Optional<ClusterCredential>>read(
                        view -> view.credentials().withSecret(old.secret())))
                .isEmpty();
    }

    @Test
    void snapshotCarriesCredentialsRevocationsAndTheRecovery(@TempDir Path home) throws IOException {
        ClusterCredential kept = add("kept", "first");
        add("revoked", "second");
        apply(new Command.SetCredential("revoked", Optional.empty()));
        apply(new Command.NoteRecovery(-7));
        try (Catalog.Pinned pinned = catalog.pin()) {
            pinned.writeTo(home.resolve("snapshot"));
        }
        Catalog joiner = new Catalog(new MemoryStore());
        joiner.install(home.resolve("snapshot"), catalog.appliedIndex());

        assertThat(all(joiner)).containsExactly(kept);
        assertThat(joiner.read(Catalog.View::recovery)).isEqualTo(-7);
    }

    private static Collection<ClusterCredential> all(Catalog catalog) {
        return catalog.read(view -> view.credentials().all()).values();
    }

    private ClusterCredential add(String name, String secret) {
        ClusterCredential credential =
                new ClusterCredential(name, "read", Digest.of(Bytes.utf8(secret)), Optional.of(RelativePath.ROOT));
        apply(new Command.SetCredential(name, Optional.of(credential)));
        return credential;
    }

    private void apply(Command command) {
        var _ = catalog.apply(catalog.appliedIndex() + 1, Commands.encode(command));
    }
}

package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.cluster.catalog.records.ClusterCredential;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/// The API credentials in the catalog. The key is the digest of the secret, so authentication takes one lookup.
public final class CredentialTable {
    private final OrderedStore.Records records;

    CredentialTable(OrderedStore.Records records) {
        this.records = records;
    }

    public Optional<ClusterCredential> withSecret(Digest secret) {
        return Optional.ofNullable(records.get(key(secret))).map(ClusterCredential::decode);
    }

    public SortedMap<String, ClusterCredential> all() {
        SortedMap<String, ClusterCredential> all = new TreeMap<>();
        records.forEach(Keys.CREDENTIAL, (_, stored) -> {
            ClusterCredential credential = ClusterCredential.decode(stored);
            all.put(credential.name(), credential);
        });
        return all;
    }

    /// @return the writes to commit; none if the table is full, or if another credential has the same secret
    OrderedStore.Batch apply(Command.SetCredential change) {
        OrderedStore.Batch batch = new OrderedStore.Batch();
        Map<String, ClusterCredential> others = all();
        ClusterCredential old = others.remove(change.name());
        ClusterCredential next = change.next().orElse(null);
        if (next != null
                && (others.size() >= ClusterCredential.COUNT_MAX
                        || others.values().stream()
                                .anyMatch(other -> other.secret().equals(next.secret())))) {
            return batch;
        }
        if (old != null) {
            batch.delete(key(old.secret()));
        }
        return next == null ? batch : batch.put(key(next.secret()), Messages.encode(next.message()));
    }

    private static Bytes key(Digest secret) {
        return Keys.first(Keys.CREDENTIAL).concat(secret.bytes());
    }
}

package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/// Decides which nodes may join the cluster. A joining node is identified by the id of its state directory (its
/// *store*). If several nodes present the secret of one invitation, only the node whose request comes first in
/// the log is admitted. The catalog records the admission, so the admission survives a restart.
final class Admissions {
    /// The maximum number of unused invitations. At this limit, a new invitation replaces the invitation that
    /// would expire first.
    static final int INVITATIONS_MAX = 64;

    private Admissions() {}

    static OrderedStore.Batch invite(OrderedStore.Records records, Command.Invite invite) {
        OrderedStore.Batch batch = new OrderedStore.Batch();
        Map<Bytes, Long> expiries = new LinkedHashMap<>();
        records.forEach(
                Keys.INVITATION,
                (key, until) -> expiries.put(key, until.buffer().getLong()));
        if (expiries.size() >= INVITATIONS_MAX) {
            batch.delete(Collections.min(expiries.entrySet(), Map.Entry.comparingByValue())
                    .getKey());
        }
        return batch.put(Keys.invitation(invite.secret()), Bytes.ofLong(invite.untilMillis()));
    }

    /// Admits a new node, and marks the invitation as used. Returns an empty batch if the invitation is unknown
    /// or already used.
    static OrderedStore.Batch admit(OrderedStore.Records records, Command.Admit admit) {
        OrderedStore.Batch batch = new OrderedStore.Batch();
        if (invitedUntil(records, admit.secret()).isPresent()) {
            batch.delete(Keys.invitation(admit.secret()));
            batch.put(Keys.admitted(admit.node()), Bytes.utf8(admit.store().value()));
        }
        return batch;
    }

    static Optional<Long> invitedUntil(OrderedStore.Records records, Digest secret) {
        return Optional.ofNullable(records.get(Keys.invitation(secret)))
                .map(until -> until.buffer().getLong());
    }
}

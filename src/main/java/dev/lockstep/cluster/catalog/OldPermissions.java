package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.records.RecordCodec;

/// Completes the attributes of old versions that release 1.2 or an earlier one may have recorded. Those releases
/// left out root as an owner, and the setgid and sticky bits. Restoring such a version as it was recorded would
/// undo the repair that the upgrade has made.
public final class OldPermissions {
    private final Catalog.View now;
    /// The log index of the first command that no older release can have been a member for.
    private final long completeSince;

    public OldPermissions(Catalog.View now) {
        this.now = now;
        Bytes since = now.records().get(Keys.OWNERS_SINCE);
        this.completeSince = since == null ? Long.MAX_VALUE : since.buffer().getLong();
    }

    /// Gives a private version without an owner to root, because the owner of its directory could otherwise read
    /// it.
    ///
    /// @param recorded the commit that recorded the attributes
    public Attributes completed(Attributes old, Revision recorded) {
        if (recorded.logIndex() >= completeSince || !old.owner().isEmpty() || !old.isPrivate()) {
            return old;
        }
        String group = Attributes.ROOT + old.group();
        boolean lacksGroup = (old.group().isEmpty() || old.group().startsWith(",")) && Attributes.isName(group);
        return old.ownedBy(Attributes.ROOT, lacksGroup ? group : old.group());
    }

    /// Completes an encoded entry. A directory that still exists also keeps its setgid and sticky bits.
    Bytes completed(Bytes stored) {
        Entry old = RecordCodec.entry(stored);
        if (old.changed().logIndex() >= completeSince) {
            return stored;
        }
        Attributes attributes = completed(old.attributes(), old.changed());
        Entry live = old.content().isDirectory() ? now.entry(old.id()) : null;
        int bits = live == null ? 0 : live.attributes().directoryBits();
        if (live != null && bits != 0) {
            boolean isOwned =
                    (bits & Attributes.STICKY) != 0 && attributes.owner().isEmpty();
            attributes = (isOwned
                            ? attributes.ownedBy(
                                    live.attributes().owner(), live.attributes().group())
                            : attributes)
                    .withDirectoryBits(attributes.directoryBits() | bits);
        }
        return attributes.equals(old.attributes())
                ? stored
                : RecordCodec.encode(old.holding(old.content(), attributes, old.revision(), old.changed()));
    }
}

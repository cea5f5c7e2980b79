package dev.lockstep.disk.owners;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.disk.folder.metadata.Stamp;
import org.jspecify.annotations.Nullable;

/// What an entry takes its local owner and group from, if their replicated names do not decide that: the
/// directory of a new entry, or the previous state of an existing one.
///
/// @param agreed the replicated attributes that belong to `stamp`; null if there are none
/// @param isContinued whether the entry already had the same replicated owner, group and permissions
public record Precedent(Stamp stamp, @Nullable Attributes agreed, boolean isContinued) {
    public static Precedent ofDirectory(Stamp stamp, @Nullable Attributes agreed) {
        return new Precedent(stamp, agreed, false);
    }

    public static Precedent ofEntry(Stamp stamp, Attributes agreed, Attributes wanted) {
        return new Precedent(stamp, agreed, agreed.isAllowedAs(wanted));
    }
}

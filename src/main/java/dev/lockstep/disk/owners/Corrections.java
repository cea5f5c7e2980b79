package dev.lockstep.disk.owners;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.disk.folder.metadata.AccessLists;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Decides how to correct the owner and permissions of an entry that nobody has changed. Either the local copy
/// lacks something that can now be set, or the cluster lacks something that release 1.2 did not replicate.
///
/// Release 1.2 gave an entry to the owner of its directory if it belonged to root or to an unknown account. That
/// is repaired only for entries that are private, or are directories with the sticky bit. A program may depend on
/// its write access to the others.
public final class Corrections {
    private static final int GROUP_BITS = 070;

    private final Owners owners;
    private final Principals principals;
    private final boolean isAfterUpgrade;

    /// @param isAfterUpgrade whether release 1.2 or an earlier one may have written the entries
    public Corrections(Owners owners, boolean isAfterUpgrade) {
        this.owners = owners;
        this.principals = owners.principals();
        this.isAfterUpgrade = isAfterUpgrade;
    }

    /// Returns the attributes that the cluster should have. They equal `agreed` unless this node has more to tell.
    ///
    /// @param left the entry's stat data from the folder index, recorded together with `agreed`
    public Attributes toReplicate(Attributes agreed, Stamp left) {
        Attributes listed = withLists(agreed, left);
        if (!isAfterUpgrade) {
            return listed;
        }
        Attributes marked = listed.withDirectoryBits(agreed.directoryBits() | left.directoryBits());
        if (!isGuarded(marked)) {
            return marked;
        }
        // The server on which root has created an entry is the only one that knows its owner.
        boolean isOfRoot = agreed.owner().isEmpty() && left.owner() == 0;
        boolean isOfRootGroup = AccessLists.groupIn(agreed.group()).isEmpty()
                && left.group() == 0
                && (isOfRoot || (left.mode() & GROUP_BITS) != 0);
        return marked.ownedBy(
                isOfRoot ? principals.users().agreedName(0) : marked.owner(),
                isOfRootGroup
                        ? owners.field(principals.groups().agreedName(0), AccessLists.in(marked.group()))
                        : marked.group());
    }

    /// Adds access control lists that were too long for the cluster.
    private Attributes withLists(Attributes agreed, Stamp left) {
        AccessLists lists = Owners.lists(left).besideMode();
        if (lists.isEmpty() || !AccessLists.in(agreed.group()).isEmpty()) {
            return agreed;
        }
        Attributes listed = owners.allowing(agreed, lists, AccessLists.NONE, AccessLists.NONE);
        return listed.group().equals(agreed.group())
                ? agreed
                : listed.withDirectoryBits(agreed.directoryBits()).with(agreed.extended());
    }

    private static boolean isGuarded(Attributes agreed) {
        return agreed.isPrivate() || (agreed.mode() & Attributes.STICKY) != 0;
    }

    /// Decides whether the local copy should be given its replicated attributes again.
    ///
    /// @param own has the ids of the node's own account
    /// @param directory returns the stat data of the entry's directory, or null if it is gone
    /// @return the precedent for [Grants#give]; empty if there is nothing to correct
    public Optional<Precedent> toGive(Attributes agreed, Stamp left, Stamp own, Supplier<@Nullable Stamp> directory) {
        Stamp like = following(agreed, left, directory);
        if (isAfterUpgrade && isGuarded(agreed)) {
            Precedent strict = new Precedent(like, agreed, false);
            Stamp chosen = owners.grants().owned(agreed, left, strict);
            if (isStranger(principals.users(), left.owner(), chosen.owner())
                    || isStranger(principals.groups(), left.group(), chosen.group())) {
                return Optional.of(strict);
            }
        }
        Precedent precedent = new Precedent(like, agreed, true);
        Stamp chosen = owners.grants().owned(agreed, left, precedent);
        boolean isDue = isStandingIn(left.owner(), chosen.owner(), own.owner())
                || isStandingIn(left.group(), chosen.group(), own.group())
                || (agreed.directoryBits() & ~left.directoryBits()) != 0
                || lacksKnownPrincipal(agreed, left);
        return isDue ? Optional.of(precedent) : Optional.empty();
    }

    /// An entry without a replicated name has followed its directory to the substitute, and follows it back.
    private static Stamp following(Attributes agreed, Stamp left, Supplier<@Nullable Stamp> directory) {
        boolean isOwner = Accounts.isReserved(left.owner()) && agreed.owner().isEmpty();
        boolean isGroup = Accounts.isReserved(left.group())
                && AccessLists.groupIn(agreed.group()).isEmpty();
        Stamp above = isOwner || isGroup ? directory.get() : null;
        return above == null
                ? left
                : left.ownedBy(isOwner ? above.owner() : left.owner(), isGroup ? above.group() : left.group());
    }

    /// An id without a name gives nobody access. Its account may also be missing only for a moment.
    private static boolean isStranger(Accounts accounts, int holder, int chosen) {
        return holder != chosen && !accounts.name(holder).isEmpty();
    }

    /// Any other holder keeps the entry, because it may be the same person under a new name.
    private static boolean isStandingIn(int holder, int chosen, int own) {
        return holder != chosen && (Accounts.isReserved(holder) || (holder == own && !Accounts.isReserved(chosen)));
    }

    private boolean lacksKnownPrincipal(Attributes agreed, Stamp left) {
        AccessLists lists = AccessLists.in(agreed.group());
        return !lists.isEmpty()
                && left.kind() != Kind.SYMLINK
                && !Set.copyOf(Owners.lists(left).named())
                        .containsAll(lists.translated(principals::id).named());
    }
}

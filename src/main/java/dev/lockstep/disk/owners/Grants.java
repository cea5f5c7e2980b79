package dev.lockstep.disk.owners;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.disk.folder.EntryPermissions;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.metadata.AccessList;
import dev.lockstep.disk.folder.metadata.AccessLists;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.util.function.BooleanSupplier;

/// Gives an entry on disk its replicated owner and permissions. No account except the node's own gets more access
/// than the replicated attributes allow. Thread-safe.
///
/// If the owner or the group is unknown here or cannot be set, the entry gets a substitute: an id that no account
/// has. If the node may not set that id either, the entry stays with the node's own account. In both cases, some
/// accounts may fall into another class of permissions than on the original, so those classes are narrowed.
public final class Grants {
    private final Principals principals;
    private final Accounts users;
    private final Accounts groups;
    private final BooleanSupplier isByNumber;

    Grants(Principals principals, BooleanSupplier isByNumber) {
        this.principals = principals;
        this.users = principals.users();
        this.groups = principals.groups();
        this.isByNumber = isByNumber;
    }

    /// Returns the attributes to set on an existing entry: `wanted`, plus any setgid and sticky bits that are set
    /// locally but were never replicated.
    ///
    /// @param before the previous replicated attributes of the entry
    public static Attributes keepingOwnBits(Attributes wanted, Attributes before, Stamp now) {
        return wanted.withDirectoryBits(wanted.directoryBits() | (now.directoryBits() & ~before.directoryBits()));
    }

    /// Sets the owner and permissions of an entry.
    ///
    /// @param now the current stat data of the entry, including its access control lists
    /// @return a copy of `now` with the new owner and permissions
    public Stamp give(Attributes wanted, Stamp now, Precedent precedent, EntryPermissions rights)
            throws FolderException {
        Stamp chosen = owned(wanted, now, precedent);
        Stamp owned = chown(chosen, now, rights);
        if (now.kind() == Kind.SYMLINK) {
            return owned;
        }
        Stamp allowed = allow(wanted, chosen, owned, rights);
        return now.kind() == Kind.DIRECTORY
                ? allowed.withDirectoryBits(rights.setDirectoryBits(wanted.directoryBits()))
                : allowed;
    }

    /// Whether a file already has the wanted modification time, and the owner and permissions that [#give] would
    /// set.
    public boolean isGiven(Attributes wanted, Stamp now, Precedent precedent) {
        return now.mode() == wanted.mode()
                && now.mtimeNanos() == wanted.mtimeNanos()
                && "".equals(now.lists())
                && AccessLists.in(wanted.group()).isEmpty()
                && !Accounts.isReserved(now.group())
                && owned(wanted, now, precedent).equals(now);
    }

    /// Whether a file already has the wanted numeric owner, group and permissions. This is the usual case after
    /// names were converted to numeric ids. Callers should then skip [#give], because its only effect would be to
    /// clear the file's setuid and setgid bits.
    public boolean hasNumbersOf(Attributes wanted, Stamp now) {
        return isByNumber.getAsBoolean()
                && now.kind() == Kind.FILE
                && Owners.hasNumbersOnly(wanted)
                && isGiven(wanted, now.allowing(now.attributes().mode(), now.lists()), new Precedent(now, null, false));
    }

    /// Whether an entry has the permissions that [#give] sets for `wanted`, given the entry's present owner.
    boolean hasPermissionsOf(Attributes wanted, Stamp now, Precedent precedent) {
        Stamp chosen = owned(wanted, now, precedent);
        AccessLists lists = lists(wanted, chosen, now);
        return lists.access().mode() == now.attributes().mode()
                && lists.besideMode().equals(Owners.lists(now));
    }

    // --- owner and group ---

    /// Returns a copy of `now` with the owner and the group that the entry should get.
    Stamp owned(Attributes wanted, Stamp now, Precedent precedent) {
        Stamp like = precedent.stamp();
        Attributes before = precedent.agreed();
        String group = AccessLists.groupIn(wanted.group());
        boolean isSameOwner = before != null && before.owner().equals(wanted.owner());
        boolean isSameGroup =
                before != null && AccessLists.groupIn(before.group()).equals(group);
        return now.ownedBy(
                choose(users, wanted.owner(), like.owner(), isSameOwner, precedent.isContinued()),
                choose(groups, group, like.group(), isSameGroup, precedent.isContinued()));
    }

    /// Chooses the id for a replicated name.
    ///
    /// An unknown name gets the substitute, with two exceptions. An administrator may have given the precedent the
    /// replicated number, although it has a name here. And an entry whose rights do not change keeps its local
    /// owner, so that it stays accessible while an account is renamed or a directory service is down.
    ///
    /// @param like the id that the precedent has
    /// @param isSameName whether the precedent has the same replicated name
    private static int choose(Accounts accounts, String name, int like, boolean isSameName, boolean isContinued) {
        int id = name.isEmpty() ? like : accounts.id(name);
        if (id != Accounts.UNKNOWN) {
            return id;
        }
        boolean isKept =
                isSameName && like != 0 && !Accounts.isReserved(like) && (isContinued || Accounts.number(name) == like);
        return isKept ? like : accounts.substitute();
    }

    private Stamp chown(Stamp chosen, Stamp now, EntryPermissions rights) throws FolderException {
        if (chosen.equals(now) || rights.chown(chosen.owner(), chosen.group())) {
            return chosen;
        }
        // Setting both failed, but the process may be permitted to set only the owner or only the group.
        return now.ownedBy(
                chown(users, now.owner(), chosen.owner(), id -> rights.chown(id, Accounts.UNKNOWN)),
                chown(groups, now.group(), chosen.group(), id -> rights.chown(Accounts.UNKNOWN, id)));
    }

    private interface Setter {
        boolean to(int id) throws FolderException;
    }

    private static int chown(Accounts accounts, int now, int chosen, Setter setter) throws FolderException {
        if (chosen == now || setter.to(chosen)) {
            return chosen;
        }
        int substitute = accounts.substitute();
        return substitute != chosen && setter.to(substitute) ? substitute : now;
    }

    // --- permissions ---

    private Stamp allow(Attributes wanted, Stamp chosen, Stamp owned, EntryPermissions rights) throws FolderException {
        boolean hasLists = owned.lists() != null && !owned.lists().isEmpty();
        boolean getsLists = !AccessLists.in(wanted.group()).isEmpty();
        if (getsLists) {
            AccessLists lists = lists(wanted, chosen, owned);
            int mode = lists.access().mode();
            String text = lists.besideMode().toString();
            if (rights.setLists(mode, text)) {
                return owned.allowing(mode, text);
            }
        }
        // The replicated mode is safe without the lists. No old or half-written list may remain beside it.
        int mode = chosen.equals(owned) && !Accounts.isReserved(owned.group())
                ? wanted.mode() & Attributes.MODE_MASK
                : narrowed(AccessList.of(wanted.mode()), chosen, owned).mode();
        boolean isSet = (hasLists || getsLists)
                ? rights.setLists(mode, "")
                : (owned.kind() == Kind.DIRECTORY && owned.mode() == mode);
        if (!isSet) {
            rights.setMode(mode);
        }
        return owned.allowing(mode, "");
    }

    /// Returns the local form of the wanted lists. The access list is never empty.
    private AccessLists lists(Attributes wanted, Stamp chosen, Stamp owned) {
        AccessLists agreed = AccessLists.in(wanted.group());
        AccessList access = agreed.access().isEmpty()
                ? AccessList.of(wanted.mode())
                : agreed.access().under(wanted.mode()).translated(principals::id);
        return new AccessLists(
                narrowed(access, chosen, owned), agreed.defaults().translated(principals::id));
    }

    /// @param chosen has the owner and the group that the entry should have got
    /// @param owned has those that it did get
    private static AccessList narrowed(AccessList list, Stamp chosen, Stamp owned) {
        AccessList narrowed = owned.owner() == chosen.owner() || chosen.owner() == 0 ? list : list.forOtherOwner();
        if (Accounts.isReserved(owned.group())) {
            return narrowed.forEmptyGroup();
        }
        return owned.group() == chosen.group() ? narrowed : narrowed.forOtherGroup();
    }
}

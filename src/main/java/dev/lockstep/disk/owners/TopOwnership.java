package dev.lockstep.disk.owners;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.EntryPermissions;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.folder.PathBytes;
import dev.lockstep.disk.folder.metadata.AccessList;
import dev.lockstep.disk.folder.metadata.AccessLists;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/// Reads and sets the [TopPermissions] of a directory on this machine. Thread-safe. A call blocks for as long as
/// the directory service takes.
public final class TopOwnership {

    private final Path directory;
    private final int nodeUser;
    private final boolean isByNumber;
    private final Principals principals;
    private final Accounts users;
    private final Accounts groups;

    /// @param nodeUser the id of the user that runs the node
    /// @param isByNumber whether users and groups are given as numbers instead of names
    /// @param clock a monotonic clock in nanoseconds
    public TopOwnership(Path directory, int nodeUser, boolean isByNumber, LongSupplier clock) {
        this.directory = directory;
        this.nodeUser = nodeUser;
        this.isByNumber = isByNumber;
        this.principals = Principals.of(MachineAccounts.SYSTEM, clock, () -> isByNumber);
        this.users = principals.users();
        this.groups = principals.groups();
    }

    public TopPermissions read() throws IOException {
        try (FolderRoot machine = NativeFolderRoot.open(Path.of("/"))) {
            Stamp now = stamp(machine, inMachine());
            AccessLists lists = AccessLists.parse(String.valueOf(now.lists()));
            AccessList access = lists.access().isEmpty() ? AccessList.of(now.mode()) : lists.access();
            return new TopPermissions(
                    name(users, now.owner()),
                    name(groups, now.group()),
                    now.directoryBits(),
                    new AccessLists(access, lists.defaults()).translated(this::named),
                    isByNumber,
                    now.owner() == nodeUser && nodeUser != 0);
        }
    }

    /// Gives the directory these permissions. If the owner is unknown or cannot be set, the directory goes to the
    /// node's unprivileged account, or to an id that no account has. Nobody else gains a right through such a
    /// substitute.
    ///
    /// @throws IOException if this process may not change the directory
    public void give(TopPermissions wanted) throws IOException {
        try (FolderRoot machine = NativeFolderRoot.open(Path.of("/"))) {
            RelativePath path = inMachine();
            Stamp now = stamp(machine, path);
            EntryPermissions rights = machine.rights(path, now);
            TopPermissions possible = wanted;
            if (!setOwner(users.id(wanted.owner()), now, rights)) {
                boolean isSubstituted = setOwner(nodeUser == 0 ? users.substitute() : nodeUser, now, rights);
                if (!isSubstituted && now.owner() != nodeUser) {
                    throw new IOException("cannot change the owner of " + directory);
                }
                possible = possible.writableByOwner();
            }
            if (!setGroup(groups.id(wanted.group()), now, rights)) {
                boolean _ = setGroup(groups.substitute(), now, rights);
                possible = possible.withoutGroup();
            }
            allow(possible, rights);
        }
    }

    /// Returns the local ids of all users and groups in `wanted`. The result changes when one of them is created.
    public List<String> ids(TopPermissions wanted) {
        return Stream.concat(
                        Stream.of(Principals.user(wanted.owner()), Principals.group(wanted.group())),
                        wanted.lists().named().stream())
                .map(principals::id)
                .toList();
    }

    private static boolean setOwner(int id, Stamp now, EntryPermissions rights) throws FolderException {
        return id != Accounts.UNKNOWN && (id == now.owner() || rights.chown(id, Accounts.UNKNOWN));
    }

    private static boolean setGroup(int id, Stamp now, EntryPermissions rights) throws FolderException {
        return id != Accounts.UNKNOWN && (id == now.group() || rights.chown(Accounts.UNKNOWN, id));
    }

    private void allow(TopPermissions wanted, EntryPermissions rights) throws FolderException {
        AccessLists lists = wanted.lists().translated(principals::id);
        if (!rights.setLists(lists.access().mode(), lists.besideMode().toString())) {
            rights.setMode(lists.access().modeAlone());
        }
        int _ = rights.setDirectoryBits(wanted.directoryBits());
    }

    /// Translates `u:5` to `u:games`.
    private String named(String who) {
        return who.substring(0, 2) + name(principals.accounts(who), Integer.parseInt(Principals.account(who)));
    }

    private static String name(Accounts accounts, int id) {
        if (id == 0) {
            return Attributes.ROOT;
        }
        String name = accounts.agreedName(id);
        // A comma would end an ACL entry.
        return name.contains(",") ? "+" + Integer.toUnsignedString(id) : name;
    }

    /// A [FolderRoot] cannot read the ACLs of its own root, so the directory is addressed from `/`.
    private RelativePath inMachine() throws IOException {
        Bytes bytes = PathBytes.of(directory.toRealPath());
        return RelativePath.of(bytes.slice(1, bytes.at(bytes.size() - 1) == '/' ? bytes.size() - 1 : bytes.size()));
    }

    private Stamp stamp(FolderRoot machine, RelativePath path) throws IOException {
        Stamp stamp = machine.statWithLists(path);
        if (stamp == null) {
            throw new NoSuchFileException(directory.toString());
        }
        return stamp;
    }
}

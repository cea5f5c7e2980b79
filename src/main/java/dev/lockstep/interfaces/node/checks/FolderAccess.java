package dev.lockstep.interfaces.node.checks;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.PlainMode;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.owners.LocalUsers;
import dev.lockstep.disk.owners.OwnerRules;
import dev.lockstep.history.edit.NewAttributes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/// Decides which files of the folder a local user may access through the node. Administrators may access all
/// files. Other users may access the files that they could also access directly on disk. Thread-safe; calls may
/// block.
public final class FolderAccess implements AutoCloseable {
    public static final String GROUP = "lockstep";
    public static final String ADMINISTRATORS = "the administrators are root and the members of the group " + GROUP;

    private static final int STICKY = 01000;
    private static final int FOR_OTHERS = 077;

    private final FolderRoot machine;
    private final Path location;
    private final RelativePath folder;
    private final Catalog catalog;
    private final LocalUsers users;
    private final int self;

    public enum Wish {
        READ,
        /// The user wants to list the entries of a directory with their attributes.
        LIST,
        WRITE,
        DELETE,
        /// The user wants to replace the current content of a file with an older revision.
        RESTORE
    }

    public FolderAccess(Path folder, Catalog catalog) throws IOException {
        // Access checks start at the root of the file system, because the permissions of the folder's parent
        // directories also apply.
        this.machine = NativeFolderRoot.open(Path.of("/"));
        this.location = folder.toRealPath();
        this.folder = RelativePath.of(location.toString().substring(1));
        this.catalog = catalog;
        this.users = new LocalUsers(System::nanoTime, new OwnerRules(catalog::hasOwnerNumbers, catalog::hasLongLists));
        this.self = (int) Files.getAttribute(Path.of("/proc/self"), "unix:uid");
    }

    /// Returns the id of a local user, or empty if the user is unknown.
    public OptionalInt id(UserPrincipal user) throws IOException {
        return users.id(user);
    }

    public String name(int user) {
        return users.name(user);
    }

    public boolean isAdministrator(int user) {
        return user == 0 || user == self || users.isMember(user, GROUP);
    }

    public boolean isOwner(int user, Attributes agreed) {
        return users.isOwner(user, agreed);
    }

    /// Returns the owner, group and mode that the kernel would assign if the user created a file at this path.
    /// The result also has the corresponding attributes for any missing parent directories.
    public NewAttributes ofNew(int user, RelativePath path) {
        for (int depth = path.depth() - 1; depth >= 0; depth--) {
            try {
                Stamp above = machine.statWithLists(folder.resolve(path.ancestor(depth)));
                if (above != null && above.kind() == Kind.DIRECTORY) {
                    return new NewAttributes(
                            users.ofNew(user, Kind.FILE, above), users.ofNew(user, Kind.DIRECTORY, above));
                }
            } catch (FolderException closedOrGone) {
                // This directory is inaccessible or was deleted, so the loop tries its parent.
            }
        }
        return NewAttributes.USUAL;
    }

    /// Checks whether a user may access a path.
    ///
    /// @param revision the requested revision for [Wish#READ] and [Wish#RESTORE]; empty for the default revision
    /// @return the reason for the refusal in one line; empty if access is allowed
    public Optional<String> refusal(int user, Wish wish, RelativePath path, Optional<Revision> revision)
            throws IOException {
        RelativePath whole = folder.resolve(path);
        RelativePath above = RelativePath.ROOT;
        Stamp directory = machine.stat(above);
        for (int depth = 1; directory != null && depth < whole.depth(); depth++) {
            RelativePath next = whole.ancestor(depth);
            directory = machine.statWithLists(next);
            if (directory != null && !users.may(user, LocalUsers.SEARCH, directory)) {
                return refused(next, directory);
            }
            above = directory == null ? above : next;
        }
        Visit visit = new Visit(user, path, whole, above, directory == null ? null : machine.statWithLists(whole));
        Optional<Revision> asked = wish == Wish.RESTORE ? revision.or(() -> previous(path)) : revision;
        Optional<String> refusal = visit.refusal(wish == Wish.RESTORE ? Wish.READ : wish, asked);
        return wish == Wish.RESTORE && refusal.isEmpty() ? visit.refusal(Wish.WRITE, asked) : refusal;
    }

    /// Returns who can use a directory, given its own permissions, those of its parents, and those that the
    /// folder's top directory has on this server. The directories above the folder do not count.
    ///
    /// @return the result of [PlainMode#encode]; empty if the directory does not exist
    public Optional<String> effectiveMode(RelativePath directory) throws IOException {
        List<Entry> entries = entries(directory);
        Stamp top = machine.statWithLists(folder);
        if (top == null || entries.size() < directory.depth()) {
            return Optional.empty();
        }
        String group = Files.readAttributes(location, PosixFileAttributes.class)
                .group()
                .getName();
        PlainMode effective = PlainMode.ofLocal(top, group);
        for (Entry entry : entries) {
            effective = PlainMode.ofReplicated(
                            entry.attributes().mode(), entry.attributes().group())
                    .below(effective);
        }
        return Optional.of(effective.encode());
    }

    /// Returns the revisions at which a path and its parent directories last changed in the catalog. An earlier
    /// access check remains valid as long as this list is unchanged.
    public List<Revision> changes(RelativePath path) {
        return entries(path).stream().map(Entry::changed).toList();
    }

    public Optional<Entry> entry(RelativePath path) {
        return catalog.read(view -> view.find(path));
    }

    private List<Entry> entries(RelativePath path) {
        return catalog.read(view -> view.along(path));
    }

    /// Checks the permissions that are stored in the catalog. Checking the permissions on disk is not enough.
    /// After a rename, the same path may refer to different files on disk and in the catalog.
    private Optional<String> agreedRefusal(int user, Wish wish, RelativePath path, List<Entry> entries) {
        boolean isThere = entries.size() == path.depth();
        String owner = "";
        for (int i = 0; i < entries.size(); i++) {
            Entry entry = entries.get(i);
            Attributes agreed = entry.attributes();
            int needed = LocalUsers.SEARCH;
            if (isThere && i == entries.size() - 1) {
                needed = switch (wish) {
                    case READ -> LocalUsers.READ;
                    case LIST -> entry.content().isDirectory() ? LocalUsers.LIST : 0;
                    case WRITE, RESTORE -> LocalUsers.WRITE;
                    case DELETE -> 0;
                };
            } else if (i == (isThere ? entries.size() - 2 : entries.size() - 1)) {
                needed |= wish == Wish.DELETE || (!isThere && wish == Wish.WRITE) ? LocalUsers.WRITE : 0;
            }
            // An entry without a recorded owner belongs to the owner of its parent directory, or to root on the
            // node where root created it under an older release. Access is allowed if either ownership allows it.
            owner = agreed.owner().isEmpty() ? owner : agreed.owner();
            Attributes elsewhere = agreed.ownedBy(owner, agreed.group());
            if (!users.may(user, needed, agreed) && !users.may(user, needed, elsewhere)) {
                return refused(folder.resolve(path.ancestor(i + 1)), agreed);
            }
        }
        return Optional.empty();
    }

    private Optional<String> refused(RelativePath whole, Attributes agreed) {
        return refused(whole, agreed.owner().isEmpty() ? "root" : LocalUsers.shown(agreed.owner()), agreed.mode());
    }

    /// Returns the revision that is restored if the request does not name a revision.
    private Optional<Revision> previous(RelativePath path) {
        return catalog.walk(view -> view.versions(path).previous()).map(HistoryRecord::revision);
    }

    private Optional<String> refused(RelativePath whole, Stamp entry) {
        return refused(whole, users.name(entry.owner()), entry.mode());
    }

    private Optional<String> refused(RelativePath whole, String owner, int mode) {
        boolean isBelow = whole.depth() > folder.depth() && whole.startsWith(folder);
        String shown = isBelow ? whole.relativeTo(folder).toString() : "/" + whole;
        return Optional.of(String.format(
                Locale.ROOT,
                "permission denied: %s belongs to %s%s (%04o); %s",
                shown,
                owner,
                (mode & FOR_OTHERS) == 0 ? " and is private" : "",
                mode & Attributes.MODE_MASK,
                ADMINISTRATORS));
    }

    /// Checks access to one path. The caller has verified that the user may search all existing parent
    /// directories.
    private final class Visit {
        private final int user;
        private final RelativePath path;
        private final RelativePath whole;
        private final RelativePath above;
        private final @Nullable Stamp now;
        private final List<Entry> entries;
        private final Optional<Entry> agreed;

        /// @param whole the path, relative to the root of the file system
        /// @param above the innermost parent directory that exists
        /// @param now the stat data of the path, or null if the path does not exist
        private Visit(int user, RelativePath path, RelativePath whole, RelativePath above, @Nullable Stamp now) {
            this.user = user;
            this.path = path;
            this.whole = whole;
            this.above = above;
            this.now = now;
            this.entries = entries(path);
            this.agreed = entries.isEmpty() || entries.size() < path.depth()
                    ? Optional.empty()
                    : Optional.of(entries.getLast());
        }

        private Optional<String> refusal(Wish wish, Optional<Revision> revision) throws IOException {
            Wish meant = wish == Wish.WRITE && isReplaced(revision) ? Wish.DELETE : wish;
            Optional<String> refusal = agreedRefusal(user, meant, path, entries);
            return refusal.isPresent()
                    ? refusal
                    : switch (meant) {
                        case READ -> reading(revision);
                        case LIST -> listing();
                        case WRITE, RESTORE -> writing();
                        case DELETE -> deleting();
                    };
        }

        /// Returns whether a write would replace the entry instead of modifying it in place. Only a regular
        /// file can be modified in place. Symlinks and special files are replaced, and a regular file is
        /// replaced if the restored revision is a symlink. For a replacement, the permissions of the parent
        /// directory are checked, because the mode of a symlink has no meaning; see symlink(7).
        ///
        /// @param revision the revision that is being restored, if any
        private boolean isReplaced(Optional<Revision> revision) {
            Optional<Content> restored = revision.flatMap(asked -> catalog.walk(view -> view.history(path, asked)))
                    .flatMap(HistoryRecord::state)
                    .map(HistoryRecord.State::content);
            return (now != null && now.kind() != Kind.FILE && now.kind() != Kind.DIRECTORY)
                    || agreed.map(Entry::content).orElse(null) instanceof Content.Symlink
                    || (agreed.isPresent() && restored.orElse(null) instanceof Content.Symlink);
        }

        private Optional<String> needs(int permissions, RelativePath of, @Nullable Stamp entry) {
            return entry == null || users.may(user, permissions, entry) ? Optional.empty() : refused(of, entry);
        }

        private Optional<String> listing() {
            return now != null && now.kind() == Kind.DIRECTORY ? needs(LocalUsers.LIST, whole, now) : Optional.empty();
        }

        /// Checks read access. Access to an old revision must be allowed by both the old and the current
        /// permissions. A deleted file may be read only by its owner, because the permissions of the file's
        /// former parent directories are unknown.
        private Optional<String> reading(Optional<Revision> revision) {
            Optional<String> today =
                    now == null || now.kind() == Kind.SYMLINK ? Optional.empty() : needs(LocalUsers.READ, whole, now);
            if (today.isPresent()) {
                return today;
            }
            Optional<EntryId> live = agreed.map(Entry::id);
            Optional<HistoryRecord> then = catalog.walk(view -> revision.isPresent()
                    ? view.history(path, revision.get())
                    : live.isPresent() ? Optional.empty() : view.versions(path).previous());
            Optional<Attributes> old = then.flatMap(HistoryRecord::state).map(HistoryRecord.State::attributes);
            if (old.isEmpty()) {
                return Optional.empty();
            }
            boolean isSame = live.equals(then.map(HistoryRecord::entry));
            return isSame
                    ? refusalToRead(old.get())
                    : users.isOwner(user, old.get()) ? Optional.empty() : refused(whole, old.get());
        }

        private Optional<String> refusalToRead(Attributes old) {
            return users.may(user, LocalUsers.READ, old) ? Optional.empty() : refused(whole, old);
        }

        private Optional<String> writing() throws IOException {
            return now == null
                    ? needs(LocalUsers.WRITE | LocalUsers.SEARCH, above, machine.statWithLists(above))
                    : needs(LocalUsers.WRITE, whole, now);
        }

        private Optional<String> deleting() throws IOException {
            Stamp directory = machine.statWithLists(above);
            if (directory != null && (directory.mode() & STICKY) != 0 && directory.owner() != user) {
                if (now != null && now.owner() != user) {
                    return refused(whole, now);
                }
                // The parent directory has the sticky bit, so only the entry's owner may delete the entry.
                // The entry is not on disk yet, so its owner is taken from the catalog.
                if (now == null
                        && agreed.isPresent()
                        && !isOwner(user, agreed.get().attributes())) {
                    return refused(whole, agreed.get().attributes());
                }
            }
            return needs(LocalUsers.WRITE | LocalUsers.SEARCH, above, directory);
        }
    }

    @Override
    public void close() throws IOException {
        machine.close();
    }
}

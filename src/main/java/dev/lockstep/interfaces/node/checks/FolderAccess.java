package dev.lockstep.interfaces.node.checks;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.owners.LocalUsers;
import dev.lockstep.history.edit.NewAttributes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Decides which files of the folder a local user may access through the node: administrators all, others those
/// that they may access on the disk. Any thread; may block.
public final class FolderAccess implements AutoCloseable {
    public static final String GROUP = "lockstep";
    public static final String ADMINISTRATORS = "administrators are root and the group " + GROUP;

    private static final int STICKY = 01000;
    private static final int FOR_OTHERS = 077;

    private final FolderRoot machine;
    private final RelativePath folder;
    private final Catalog catalog;
    private final LocalUsers users;
    private final int self;

    public enum Wish {
        READ,
        /// List the entries of a directory, with their attributes.
        LIST,
        WRITE,
        DELETE,
        /// Replace the current content by an older revision.
        RESTORE
    }

    public FolderAccess(Path folder, Catalog catalog) throws IOException {
        // Starts at the root of the file system, because the permissions of the folder's parent directories count
        // too.
        this.machine = NativeFolderRoot.open(Path.of("/"));
        this.folder = RelativePath.of(folder.toRealPath().toString().substring(1));
        this.catalog = catalog;
        this.users = new LocalUsers(System::nanoTime, catalog::hasOwnerNumbers);
        this.self = (int) Files.getAttribute(Path.of("/proc/self"), "unix:uid");
    }

    /// The id of a local user; empty if unknown.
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

    /// The attributes that the kernel would give a user's new file at a path, and the missing directories above it.
    public NewAttributes ofNew(int user, RelativePath path) {
        for (int depth = path.depth() - 1; depth >= 0; depth--) {
            try {
                Stamp above = machine.statWithLists(inMachine(path.names().subList(0, depth)));
                if (above != null && above.kind() == Kind.DIRECTORY) {
                    return new NewAttributes(
                            users.ofNew(user, Kind.FILE, above), users.ofNew(user, Kind.DIRECTORY, above));
                }
            } catch (FolderException closedOrGone) {
                // The next directory above it decides.
            }
        }
        return NewAttributes.USUAL;
    }

    /// @param revision the requested one, for [Wish#READ] and [Wish#RESTORE]; empty for the default
    /// @return the reason for the refusal in one line; empty if access is allowed
    public Optional<String> refusal(int user, Wish wish, RelativePath path, Optional<Revision> revision)
            throws IOException {
        RelativePath whole = inMachine(path.names());
        RelativePath above = RelativePath.ROOT;
        Stamp directory = machine.stat(above);
        for (int depth = 1; directory != null && depth < whole.depth(); depth++) {
            RelativePath next = new RelativePath(whole.names().subList(0, depth));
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

    /// The last changes of a path and its parent directories in the catalog. While they are the same, an earlier
    /// access check remains valid.
    public List<Revision> changes(RelativePath path) {
        return entries(path).stream().map(Entry::changed).toList();
    }

    /// The catalog's entry for a path.
    public Optional<Entry> entry(RelativePath path) {
        return catalog.read(view -> view.find(path));
    }

    private List<Entry> entries(RelativePath path) {
        return catalog.read(view -> view.along(path));
    }

    /// Checks the catalog's attributes too: a path on disk may have been renamed since, and lead to another file.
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
            // An entry without a known owner is root's on one node, and on the others that of its directory.
            owner = agreed.owner().isEmpty() ? owner : agreed.owner();
            Attributes elsewhere = agreed.ownedBy(owner, agreed.group());
            if (!users.may(user, needed, agreed) && !users.may(user, needed, elsewhere)) {
                return refused(inMachine(path.names().subList(0, i + 1)), agreed);
            }
        }
        return Optional.empty();
    }

    private RelativePath inMachine(List<Name> names) {
        return new RelativePath(
                Stream.concat(folder.names().stream(), names.stream()).toList());
    }

    private Optional<String> refused(RelativePath whole, Attributes agreed) {
        return refused(whole, agreed.owner().isEmpty() ? "root" : LocalUsers.shown(agreed.owner()), agreed.mode());
    }

    /// The revision that is restored by default.
    private Optional<Revision> previous(RelativePath path) {
        return catalog.walk(view -> view.versions(path).previous()).map(HistoryRecord::revision);
    }

    private Optional<String> refused(RelativePath whole, Stamp entry) {
        return refused(whole, users.name(entry.owner()), entry.mode());
    }

    private Optional<String> refused(RelativePath whole, String owner, int mode) {
        boolean isBelow = whole.depth() > folder.depth()
                && whole.names().subList(0, folder.depth()).equals(folder.names());
        String shown = isBelow
                ? new RelativePath(whole.names().subList(folder.depth(), whole.depth())).toString()
                : "/" + whole;
        return Optional.of(String.format(
                Locale.ROOT,
                "%s is %s's%s (%04o); %s",
                shown,
                owner,
                (mode & FOR_OTHERS) == 0 ? " alone" : "",
                mode & Attributes.MODE_MASK,
                ADMINISTRATORS));
    }

    /// Checks a path for a user who may search all its existing parent directories.
    private final class Visit {
        private final int user;
        private final RelativePath path;
        private final RelativePath whole;
        private final RelativePath above;
        private final @Nullable Stamp now;
        private final List<Entry> entries;
        private final Optional<Entry> agreed;

        /// @param whole the path from the root of the file system
        /// @param above the innermost existing parent directory
        /// @param now   the existing entry, or null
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

        /// Only a regular file can be written. Anything else is replaced, as is a file that becomes a symlink, and
        /// the directory decides about that: the mode of a symlink means nothing, see symlink(7).
        ///
        /// @param revision that is restored
        private boolean isReplaced(Optional<Revision> revision) {
            Optional<Content> restored = revision.flatMap(asked -> catalog.walk(view -> view.history(path, asked)))
                    .flatMap(HistoryRecord::state)
                    .map(HistoryRecord.State::content);
            return (now != null && now.kind() != Kind.FILE && now.kind() != Kind.DIRECTORY)
                    || agreed.map(Entry::content).orElse(null) instanceof Content.Symlink
                    || (agreed.isPresent() && restored.orElse(null) instanceof Content.Symlink);
        }

        private Optional<String> needs(int rights, RelativePath of, @Nullable Stamp entry) {
            return entry == null || users.may(user, rights, entry) ? Optional.empty() : refused(of, entry);
        }

        private Optional<String> listing() {
            return now != null && now.kind() == Kind.DIRECTORY ? needs(LocalUsers.LIST, whole, now) : Optional.empty();
        }

        /// An old revision needs both its own permissions and the current ones. A deleted file can only be read by
        /// its owner, because the permissions of its former parent directories are unknown.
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
                // The entry is not placed yet.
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

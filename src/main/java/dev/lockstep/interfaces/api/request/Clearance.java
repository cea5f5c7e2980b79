package dev.lockstep.interfaces.api.request;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.history.edit.FileWriter;
import dev.lockstep.history.edit.NewAttributes;
import dev.lockstep.history.edit.Restorer;
import dev.lockstep.interfaces.node.Node;
import dev.lockstep.interfaces.node.checks.FolderAccess;
import dev.lockstep.interfaces.node.checks.FolderAccess.Wish;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The files that the sender of one request may see and change: all for somebody with a role, and for a guest those
/// that the disk would give them. Used by the thread of the request.
public final class Clearance {
    private static final int TRIES_MAX = 3;
    private static final int CACHED_MAX = 10_000;
    private static final Duration PLACING_MAX = Duration.ofSeconds(1);

    private final Node node;
    private final FolderAccess access;
    private final boolean isGuest;
    private final int user;
    private final Map<RelativePath, Boolean> listed = new HashMap<>();
    private @Nullable Permit permit;

    /// @param changes of the path and its directories when the wish was allowed
    private record Permit(Wish wish, RelativePath path, Optional<Revision> revision, List<Revision> changes) {}

    /// @param guest the id of a local user who has no role
    Clearance(Node node, OptionalInt guest) {
        this.node = node;
        this.access = node.folderAccess();
        this.isGuest = guest.isPresent();
        this.user = guest.orElse(0);
    }

    public boolean isGuest() {
        return isGuest;
    }

    // --- the path of the request ---

    /// Checks the wish of a guest, and remembers for which entries it was allowed.
    ///
    /// @return the reason for the refusal in one line
    Optional<String> refusal(Wish wish, RelativePath path, Optional<Revision> revision)
            throws IOException, InterruptedException {
        for (int tries = 1; ; tries++) {
            Permit asked = new Permit(wish, path, revision, access.changes(path));
            Optional<String> refusal = access.refusal(user, wish, path, revision);
            if (refusal.isEmpty()) {
                permit = asked;
            }
            if (refusal.isEmpty() || (wish != Wish.WRITE && wish != Wish.RESTORE) || tries == TRIES_MAX) {
                return refusal;
            }
            // A directory that is being placed is the node's own for a moment.
            var _ = node.verification()
                    .barrier()
                    .awaitPlaceable(node.read(Catalog.View::appliedIndex), Set.of(), PLACING_MAX);
        }
    }

    /// Whether the path still leads to the entries for which the request was allowed; they may have been renamed
    /// since.
    public boolean isAsChecked() {
        return permit == null || permit.changes().equals(access.changes(permit.path()));
    }

    /// @param wanted the revisions that the request wants to replace
    public FileWriter.Condition condition(Predicate<Optional<Revision>> wanted) {
        return new FileWriter.Condition() {
            @Override
            public boolean test(Optional<Revision> current) {
                return wanted.test(current) && isAsChecked();
            }

            // This request, or one beside it, may have made its directories.
            @Override
            public boolean renew() throws IOException, InterruptedException {
                Permit old = permit;
                return old != null
                        && !isAsChecked()
                        && refusal(old.wish(), old.path(), old.revision()).isEmpty();
            }
        };
    }

    public NewAttributes ofNew(RelativePath path) {
        return access.ofNew(user, path);
    }

    /// Only its owner brings back the old permissions of a file. For other guests restoring is writing.
    public Restorer.Permissions ofRestored(RelativePath path) {
        NewAttributes fresh = ofNew(path);
        return new Restorer.Permissions() {
            @Override
            public Attributes of(HistoryRecord.State old, Optional<Entry> live) {
                boolean isOwn = access.isOwner(user, old.attributes())
                        && live.map(entry -> access.isOwner(user, entry.attributes()))
                                .orElse(true);
                if (!isGuest || isOwn) {
                    return old.attributes();
                }
                Attributes kept = live.filter(entry ->
                                entry.content() instanceof Content.File && old.content() instanceof Content.File)
                        .map(Entry::attributes)
                        .orElse(fresh.file());
                return new Attributes(kept.mode(), old.attributes().mtimeNanos(), kept.owner(), kept.group());
            }

            @Override
            public NewAttributes fresh() {
                return fresh;
            }
        };
    }

    // --- other paths ---

    /// Whether the sender may list a directory and read the attributes of its entries.
    public boolean mayList(RelativePath directory) {
        if (listed.size() == CACHED_MAX) {
            listed.clear();
        }
        return !isGuest || listed.computeIfAbsent(directory, path -> may(Wish.LIST, path));
    }

    /// Whether the sender would find a path by listing directories, beginning with the one of the request. The names
    /// in a directory that may be entered and not listed are secret.
    boolean mayFind(RelativePath path) {
        if (!isGuest) {
            return true;
        }
        RelativePath known = permit == null ? RelativePath.ROOT : permit.path();
        RelativePath directory = path.parent();
        while (mayList(directory)) {
            if (known.startsWith(directory)) {
                return true;
            }
            directory = directory.parent();
        }
        return false;
    }

    /// Whether the sender may read the file at a path, or the one that was deleted there.
    public boolean mayRead(RelativePath path) {
        return may(Wish.READ, path);
    }

    /// Whether the sender may read a file's content. For a guest it must still be the current one.
    public boolean mayRead(RelativePath path, Entry file) {
        return !isGuest
                || (mayRead(path)
                        && access.entry(path)
                                .filter(now -> now.id().equals(file.id())
                                        && now.revision().equals(file.revision()))
                                .isPresent());
    }

    /// Whether the sender may see the name of an entry, or of a deleted file.
    public boolean maySee(RelativePath path, boolean isDeleted) {
        return mayFind(path) && (!isDeleted || mayRead(path));
    }

    /// Whether the sender may see a path that an entry had at a log index: its directories are unchanged since, or
    /// the entry is still there.
    public boolean maySee(RelativePath path, long logIndex, Optional<EntryId> entry) {
        if (!isGuest || !mayFind(path)) {
            return !isGuest;
        }
        List<Revision> above = access.changes(path.parent());
        boolean isAsThen =
                above.size() == path.depth() - 1 && above.stream().allMatch(changed -> changed.logIndex() <= logIndex);
        return isAsThen
                || (entry.isPresent() && access.entry(path).map(Entry::id).equals(entry));
    }

    /// Whether the sender may create a file in a directory.
    public boolean mayAdd(RelativePath directory) {
        // A name that no entry has.
        return may(Wish.WRITE, directory.child(Name.of("\u0001lockstep\u0001")));
    }

    private boolean may(Wish wish, RelativePath path) {
        try {
            return !isGuest
                    || access.refusal(user, wish, path, Optional.empty()).isEmpty();
        } catch (IOException unknown) {
            return false;
        }
    }
}

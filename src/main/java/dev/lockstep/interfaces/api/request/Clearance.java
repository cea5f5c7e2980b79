package dev.lockstep.interfaces.api.request;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.ClusterCredential;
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

/// Decides which files the sender of one request may see and change. A sender with a role may access all files,
/// unless the credential is confined to one directory. A guest (a local user without a role) may access only the
/// files that the file permissions allow. Only the thread of the request uses this object.
public final class Clearance {
    private static final int TRIES_MAX = 3;
    private static final int CACHED_MAX = 10_000;
    private static final Duration PLACING_MAX = Duration.ofSeconds(1);

    private final Node node;
    private final FolderAccess access;
    private final boolean isGuest;
    private final int user;
    private final @Nullable ClusterCredential credential;
    private final Map<RelativePath, Boolean> listed = new HashMap<>();
    private @Nullable Permit permit;

    /// A successful permission check for a guest (an unprivileged local user).
    ///
    /// @param changes the revisions of the path and of its parent directories at the time of the permission check
    private record Permit(Wish wish, RelativePath path, Optional<Revision> revision, List<Revision> changes) {}

    /// @param guest the user id if the sender is a guest, or empty if the sender has a role
    /// @param credential the sender's credential, if it is one that all servers accept
    Clearance(Node node, OptionalInt guest, @Nullable ClusterCredential credential) {
        this.credential = credential;
        this.node = node;
        this.access = node.folderAccess();
        this.isGuest = guest.isPresent();
        this.user = guest.orElse(0);
    }

    public boolean isGuest() {
        return isGuest;
    }

    /// Returns whether the sender's credential is valid for only one directory.
    public boolean isConfined() {
        return credential != null && credential.directory().isPresent();
    }

    /// Returns whether a path is outside the directory to which the sender is confined.
    public boolean isOutside(RelativePath path) {
        return credential != null && !path.startsWith(credential.directory().orElse(RelativePath.ROOT));
    }

    /// Returns whether the cluster has revoked the sender's credential since the request began.
    public boolean isRevoked() {
        return credential != null
                && !new ClusterAccess(node).withSecret(credential.secret()).equals(Optional.of(credential));
    }

    // --- the path of the request ---

    /// Checks whether a guest (an unprivileged local user) may perform an operation on a path. On success,
    /// remembers the revisions of the checked entries for [#isAsChecked].
    ///
    /// @return a one-line reason for the refusal, or empty if the operation is allowed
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
            // A new directory briefly belongs to the node's user while it is being created. Wait and check again.
            var _ = node.verification()
                    .barrier()
                    .awaitPlaceable(node.read(Catalog.View::appliedIndex), Set.of(), PLACING_MAX);
        }
    }

    /// Returns whether the permission check of this request is still valid. The check becomes invalid if the path
    /// or one of its parent directories has changed since then, for example by a rename.
    public boolean isAsChecked() {
        return permit == null || permit.changes().equals(access.changes(permit.path()));
    }

    /// Returns the precondition for a write. The precondition is met if `wanted` accepts the current revision and
    /// the permission check of this request is still valid.
    ///
    /// @param wanted tests the current revision against the request's `If-Match` and `If-None-Match` headers
    public FileWriter.Condition condition(Predicate<Optional<Revision>> wanted) {
        return new FileWriter.Condition() {
            @Override
            public boolean test(Optional<Revision> current) {
                return wanted.test(current) && isAsChecked();
            }

            // The permission check becomes stale if this or another request creates the parent directories.
            // In that case, repeat the check so that the write can be retried.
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

    /// Chooses the owner and permissions of a restored file. The file normally gets the owner and permissions of
    /// the old version. If a guest (an unprivileged local user) restores another user's file, the file gets the
    /// same owner and permissions as after an ordinary write.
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
                return kept.modifiedAt(old.attributes().mtimeNanos());
            }

            @Override
            public Attributes ofDirectory(Attributes old) {
                if (!isGuest || access.isOwner(user, old)) {
                    return old;
                }
                return old.isPrivate()
                        ? new Attributes(0700, 0, fresh.directory().owner(), "")
                        : fresh.directory();
            }
        };
    }

    // --- other paths ---

    /// Returns whether the sender may list a directory and read the attributes of its entries.
    public boolean mayList(RelativePath directory) {
        if (listed.size() == CACHED_MAX) {
            listed.clear();
        }
        return !isGuest || listed.computeIfAbsent(directory, path -> may(Wish.LIST, path));
    }

    /// Returns whether the sender may list `directory`. For a guest (an unprivileged local user), the result is
    /// false unless `directory` is still at `path`, because the permissions are looked up by path.
    public boolean mayList(RelativePath path, Entry directory) {
        return !isGuest || (mayList(path) && isCurrent(path, directory));
    }

    /// Returns whether the sender could discover a path by listing directories, starting at the directory that
    /// the request names. The names in a directory must remain secret from a user who may enter it but not list
    /// it.
    boolean mayFind(RelativePath path) {
        if (!isGuest) {
            return !isOutside(path);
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

    /// Returns whether the sender may read the file at a path, or the deleted file that had this path.
    public boolean mayRead(RelativePath path) {
        return may(Wish.READ, path);
    }

    /// Returns whether the sender may read the content of `file`. For a guest (an unprivileged local user), the
    /// result is false unless `file` is the current revision at `path`.
    public boolean mayRead(RelativePath path, Entry file) {
        return !isGuest || (mayRead(path) && isCurrent(path, file));
    }

    private boolean isCurrent(RelativePath path, Entry entry) {
        return access.entry(path)
                .filter(now -> now.id().equals(entry.id()) && now.revision().equals(entry.revision()))
                .isPresent();
    }

    /// Returns whether the sender may see the name of an entry or of a deleted file.
    public boolean maySee(RelativePath path, boolean isDeleted) {
        return mayFind(path) && (!isDeleted || mayRead(path));
    }

    /// Returns whether the sender may see a path that existed at an earlier log index. For a guest (an
    /// unprivileged local user), the old permissions cannot be checked. A guest therefore sees the path only if
    /// the current permissions still apply to it. That is the case if the parent directories have not changed
    /// since `logIndex`, or if `entry` is still at that path.
    public boolean maySee(RelativePath path, long logIndex, Optional<EntryId> entry) {
        if (!isGuest || !mayFind(path)) {
            return mayFind(path);
        }
        List<Revision> above = access.changes(path.parent());
        boolean isAsThen =
                above.size() == path.depth() - 1 && above.stream().allMatch(changed -> changed.logIndex() <= logIndex);
        return isAsThen
                || (entry.isPresent() && access.entry(path).map(Entry::id).equals(entry));
    }

    public boolean mayWrite(RelativePath path) {
        return may(Wish.WRITE, path);
    }

    public boolean mayAdd(RelativePath directory) {
        // Test the permission with a file name that is not in use.
        return may(Wish.WRITE, directory.child(Name.of("\u0001lockstep\u0001")));
    }

    private boolean may(Wish wish, RelativePath path) {
        return Io.orElse(
                () -> !isGuest
                        || access.refusal(user, wish, path, Optional.empty()).isEmpty(),
                false);
    }
}

package dev.lockstep.disk.owners;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.ExtendedAttributes;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.naming.AttributeSelection;
import dev.lockstep.disk.folder.EntryPermissions;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.LocalAttributes;
import dev.lockstep.disk.folder.metadata.SeenAttributes;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Translates extended attributes (xattrs) between the cluster and the local disk. Thread-safe.
///
/// A file system may refuse an attribute, and a node may lack the permission to set it. As for owners, the folder
/// index therefore stores both the replicated attributes and those that the entry really had. A local change is
/// detected by comparing the disk with the latter, so a refused attribute is never mistaken for a removed one.
public final class Xattrs {
    private static final int OWNER_WRITES = 0200;

    private final Supplier<AttributeSelection> selection;
    /// The message about the last attribute that was lost when its file was replaced.
    private volatile Optional<String> lost = Optional.empty();

    /// @param selection returns which attributes the cluster currently replicates
    Xattrs(Supplier<AttributeSelection> selection) {
        this.selection = selection;
    }

    public AttributeSelection selection() {
        return selection.get();
    }

    // --- reading ---

    /// Returns the stat data of an entry with its access control lists and its replicated extended attributes, or
    /// null if the entry does not exist.
    public @Nullable Stamp stat(FolderRoot root, RelativePath path) throws FolderException {
        Stamp stamp = root.stat(path);
        return stamp == null ? null : complete(root, path, stamp);
    }

    /// Like [#stat], if the caller has just read the stat data.
    public Stamp complete(FolderRoot root, RelativePath path, Stamp found) throws FolderException {
        Stamp stamp = root.withLists(path, found);
        return mayHaveAny(stamp) ? with(stamp, root.localAttributes(path)) : stamp;
    }

    /// Like [#stat], for an open file.
    public Stamp stamp(FileHandle file) throws FolderException {
        Stamp stamp = file.stampWithLists();
        return mayHaveAny(stamp) ? with(stamp, file.localAttributes()) : stamp;
    }

    private boolean mayHaveAny(Stamp stamp) {
        return selection() != AttributeSelection.NONE && (stamp.kind() == Kind.FILE || stamp.kind() == Kind.DIRECTORY);
    }

    private Stamp with(Stamp stamp, @Nullable LocalAttributes found) {
        return found == null ? stamp : stamp.with(SeenAttributes.of(found, selection()));
    }

    /// Returns whether the stat data lacks attributes that the cluster replicates. That is the case if it was
    /// read before the cluster began to replicate them.
    public boolean isIncomplete(Stamp stamp) {
        return mayHaveAny(stamp)
                && (stamp.extended() == null || stamp.extended().selection() != selection());
    }

    /// Returns the attributes to replicate for an entry on disk. The parameters are those of
    /// [Owners#attributesOf].
    ///
    /// An attribute that the cluster does not know counts as added, even if it was on the disk before. That is
    /// how existing attributes reach the cluster when their replication is switched on.
    static ExtendedAttributes of(Stamp now, ExtendedAttributes agreed, @Nullable Stamp left) {
        if (now.kind() == Kind.SYMLINK) {
            return ExtendedAttributes.NONE;
        }
        if (now.extended() == null || now.extended().values().equals(agreed)) {
            return agreed;
        }
        Map<Bytes, Bytes> before = left == null ? new HashMap<>() : values(left);
        before.keySet().retainAll(agreed.toMap().keySet());
        if (now.extended().isPartial()) {
            // A missing attribute may only have been left out because of its size, so it does not count as removed.
            before.keySet().retainAll(now.extended().values().toMap().keySet());
        }
        return agreed.changed(ExtendedAttributes.of(before), now.extended().values());
    }

    private static Map<Bytes, Bytes> values(Stamp stamp) {
        return stamp.extended() == null
                ? new HashMap<>()
                : stamp.extended().values().toMap();
    }

    // --- writing ---

    /// Copies the local attributes of a replaced file to the file that replaces it.
    ///
    /// @param file the name of the file, for the message about attributes that could not be set
    public void keep(LocalAttributes kept, Name file, EntryPermissions permissions) throws FolderException {
        for (Map.Entry<Bytes, Bytes> one : kept.values().entrySet()) {
            // A file always has an SELinux label. If the policy forbids changing it, the default label is correct.
            if (!permissions.setExtended(one.getKey(), one.getValue())
                    && !one.getKey().equals(LocalAttributes.SELINUX_LABEL)) {
                lost = Optional.of("the extended attribute " + shown(one.getKey()) + " could not be kept when " + file
                        + " was replaced");
            }
        }
    }

    /// Changes the replicated attributes of an entry from `before` to `wanted`, and skips those that are refused.
    /// Set the permissions afterwards, because this method may make a read-only entry writable for its owner.
    ///
    /// @param now the current stat data of the entry
    /// @return a copy of `now` with the attributes that the entry has afterwards
    public Stamp give(ExtendedAttributes before, ExtendedAttributes wanted, Stamp now, EntryPermissions permissions)
            throws FolderException {
        if ((before.isEmpty() && wanted.isEmpty()) || !mayHaveAny(now)) {
            return now;
        }
        Map<Bytes, Bytes> present = values(now);
        Map<Bytes, Bytes> target = wanted.toMap();
        // Removals come first, because they free space that the new values may need.
        Set<Bytes> names = new LinkedHashSet<>(before.toMap().keySet());
        names.removeAll(target.keySet());
        names.addAll(target.keySet());
        for (Bytes name : names) {
            Bytes value = target.get(name);
            if (selection().includes(name)
                    && !Objects.equals(value, present.get(name))
                    && set(name, value, now, permissions)) {
                present.compute(name, (_, _) -> value);
            }
        }
        SeenAttributes seen = SeenAttributes.of(new LocalAttributes(present), selection());
        boolean isPartial =
                seen.isPartial() || (now.extended() != null && now.extended().isPartial());
        return now.with(new SeenAttributes(seen.selection(), seen.values(), isPartial));
    }

    /// An unprivileged process can change the attributes in the namespace `user` only if it may write the entry.
    private static boolean set(Bytes name, @Nullable Bytes value, Stamp now, EntryPermissions permissions)
            throws FolderException {
        boolean isSet = permissions.setExtended(name, value);
        if (isSet || (now.mode() & OWNER_WRITES) != 0) {
            return isSet;
        }
        permissions.setMode(now.attributes().mode() | OWNER_WRITES);
        return permissions.setExtended(name, value);
    }

    // --- attributes that are not replicated ---

    /// Describes why an entry does not have the same extended attributes here as on the other nodes, if so.
    ///
    /// @param left the stat data from the folder index
    static Optional<String> problem(ExtendedAttributes agreed, Stamp left, Name file) {
        SeenAttributes seen = left.extended();
        if (seen != null && seen.isPartial()) {
            return Optional.of("the extended attributes of " + file + " exceed " + ExtendedAttributes.BYTES_MAX
                    + " bytes and the largest are not replicated");
        }
        if (seen == null || seen.values().equals(agreed)) {
            return Optional.empty();
        }
        Map<Bytes, Bytes> present = seen.values().toMap();
        return agreed.toMap().entrySet().stream()
                .filter(one -> !Objects.equals(one.getValue(), present.get(one.getKey())))
                .findFirst()
                .map(one -> "the extended attribute " + shown(one.getKey()) + " of " + file + " was refused here");
    }

    /// Describes the last attribute that was lost since this node started, because it could not be copied.
    Optional<String> lost() {
        return lost;
    }

    private static String shown(Bytes name) {
        return name.toUtf8().replaceAll("\\p{Cc}", "?");
    }
}

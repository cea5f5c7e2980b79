package dev.lockstep.disk.content;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.ExtendedAttributes;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.naming.AttributeSelection;
import dev.lockstep.disk.folder.EntryPermissions;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.folder.metadata.LocalAttributes;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.owners.Owners;
import dev.lockstep.disk.owners.Precedent;
import java.io.Closeable;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Prepares the next revision of a file in a staging directory on the same disk as the target. The prepared file
/// is complete and has its final attributes, so a single rename moves it into the folder. Only the control loop
/// uses this class.
public final class Staging {
    /// Prefix for the names of files that are being written.
    public static final String PART = "place.part-";

    /// Prefix for the names of deleted directories that release 1.2 was emptying when it stopped.
    public static final String TREE = "tree-";
    /// The maximum size of a file that the node's control loop copies or verifies itself. Other threads process
    /// larger files, so that the loop is not blocked.
    public static final long PROMPT_BYTES_MAX = 1 << 20;

    private static final int EXECUTABLE = 0111;

    private final Location beside;
    private final ContentStore contents;
    private final FolderIndex index;
    private final long incarnation;
    private final Owners owners;
    private final Map<EntryId, Content.File> copied = new HashMap<>();
    private @Nullable Copy wanted;
    private long count;
    /// The stat data of the first file that this object created. All later files are created with the same owner,
    /// group and ACLs, so these values are read only once.
    private @Nullable Stamp made;

    /// The stat data of the directory for which the most recent new file was staged. The field `label` caches the
    /// SELinux label of that directory.
    private @Nullable Stamp labelling;

    private LocalAttributes label = LocalAttributes.NONE;
    /// The extended attributes to set on the file that is currently being staged.
    private LocalAttributes kept = LocalAttributes.NONE;

    /// Creates the staging area for one run of the node.
    ///
    /// @param beside the staging directory on the same disk as the root of the folder
    /// @param incarnation a counter of this node's starts, which keeps file names unique across restarts
    public Staging(Location beside, ContentStore contents, FolderIndex index, long incarnation, Owners owners) {
        this.beside = beside;
        this.contents = contents;
        this.index = index;
        this.incarnation = incarnation;
        this.owners = owners;
    }

    /// A file that is ready to be renamed into the folder.
    ///
    /// @param stamp the stat data; the size and mtime must still be the same after the rename
    /// @param isTaken true if this is the downloaded file itself, and false if it is a copy. If true, this node
    ///     has no other copy of the data
    /// @param open the handle of the file if the file is still open for writing, or null. The handle is closed
    ///     after the rename, so that file watchers get the same event as when a program saves the file
    public record Staged(
            Location at,
            Stamp stamp,
            boolean isTaken,
            @Nullable FileHandle open) implements Closeable {
        Staged(Location at, Stamp stamp, boolean isTaken) {
            this(at, stamp, isTaken, null);
        }

        /// Closes the file if it is still open.
        @Override
        public void close() throws IOException {
            if (open != null) {
                open.close();
            }
        }
    }

    /// Prepares the file or symlink for the current revision of an entry.
    ///
    /// @param to the target location in the folder
    /// @param old describes the file that is at the target, or is null if the target does not exist
    /// @param like the file that is replaced, or the directory of a new file
    /// @return null if the content must be fetched or copied first; see [#takeWanted]
    public @Nullable Staged stage(Entry entry, Location to, @Nullable IndexRecord old, Precedent like)
            throws IOException {
        kept = old == null ? label(to, like.stamp()) : localOnly(to, old);
        Content replaced = old == null ? null : old.content();
        Revision base = old == null ? Revision.NONE : old.revision();
        Staged staged = stageOnce(entry, to, replaced, base, like);
        if (staged == null || staged.isTaken() || !isNumberKnown(staged.stamp())) {
            return staged;
        }
        // The new file got the inode number of a deleted file that is still in the folder index. Create a second
        // file while the first still exists, which guarantees a different inode number.
        Staged other = stageOnce(entry, to, replaced, base, like);
        giveBack(entry.content(), staged);
        return other;
    }

    /// Returns the extended attributes of an existing file that are not replicated. The replicated attributes are
    /// taken from the new revision instead.
    private static LocalAttributes localOnly(Location at, IndexRecord old) throws IOException {
        LocalAttributes all = at.root().localAttributes(at.path());
        return all == null || all.isEmpty()
                ? LocalAttributes.NONE
                : all.without(old.attributes().extended().toMap().keySet());
    }

    private LocalAttributes label(Location to, Stamp directory) throws IOException {
        if (!directory.equals(labelling)) {
            label = to.root().inheritedAttributes(to.path());
            labelling = directory;
        }
        return label;
    }

    /// Returns whether a new file could be mistaken for a deleted file in the folder index, because both have the
    /// same inode number and birth time.
    private boolean isNumberKnown(Stamp made) {
        return index.record(new Inode(made.device(), made.inode(), made.birthNanos(), 0)) != null;
    }

    private @Nullable Staged stageOnce(
            Entry entry, Location to, @Nullable Content replaced, Revision base, Precedent like) throws IOException {
        String expected = replaced == null ? StagedName.NOTHING : StagedName.print(replaced);
        String placed = StagedName.print(entry.content());
        StagedName name = StagedName.place(entry.id(), base, expected, entry.revision(), placed, nextUnique());
        Location at = directory(to, like.stamp().device()).child(name.toName());
        return switch (entry.content()) {
            case Content.File file -> stageFile(entry, file, at, replaced != null, like);
            case Content.Symlink link -> {
                at.root().symlink(link.target(), at.path());
                yield new Staged(at, give(entry, at, like), false);
            }
            case Content.Directory _ -> throw new IllegalArgumentException("a directory cannot be staged");
        };
    }

    /// Records that this node is about to create a directory, by writing a symlink as a marker. The caller
    /// removes the marker once the directory is in the folder index.
    ///
    /// Unlike a file, a directory cannot be prepared elsewhere and then renamed. A new directory must inherit the
    /// set-group-ID bit, quota, encryption and other flags from its real parent.
    ///
    /// @return null if the marker cannot be created; after a crash, the directory may then be mistaken for a new
    ///     local directory
    public @Nullable Location announce(Entry directory, RelativePath path) {
        if (path.toBytes().size() > Limits.PATH_BYTES_MAX) {
            return null;
        }
        Location note = beside.child(StagedName.place(
                        directory.id(),
                        Revision.NONE,
                        StagedName.NOTHING,
                        directory.revision(),
                        StagedName.print(directory.content()),
                        nextUnique())
                .toName());
        try {
            note.root().symlink(path.toBytes(), note.path());
            return note;
        } catch (FolderException refused) {
            return null;
        }
    }

    /// Returns an unused temporary path to which a file can be moved when it is removed from the folder.
    public Location removed(Content content, IndexRecord old, Location from) throws IOException {
        String print = StagedName.print(content);
        return directory(from, old.inode().device())
                .child(StagedName.gone(old.id(), old.revision(), print, nextUnique())
                        .toName());
    }

    /// Returns the staging directory that is on the same disk as the given location.
    private Location directory(Location of, long device) throws IOException {
        return device == Inode.ROOT.device() || !of.isInFolder()
                ? beside
                : new Location(
                        of.root(),
                        of.root().disks().staging(of.root(), of.path().parent(), device),
                        false);
    }

    /// Returns another unused temporary path next to a staged file. The path can hold either the staged file or
    /// the file that is being replaced.
    public Location another(Location staged) {
        StagedName name = StagedName.parse(staged.path().name()).orElseThrow();
        return staged.directory().child(name.with(nextUnique()).toName());
    }

    private StagedName.Unique nextUnique() {
        return new StagedName.Unique(incarnation, ++count);
    }

    private @Nullable Staged stageFile(Entry entry, Content.File file, Location at, boolean isExchanged, Precedent like)
            throws IOException {
        Bytes inline = contents.inline().get(file.digest());
        boolean isBeside = at.isDirectlyIn(beside);
        boolean isLarge = inline == null && file.sizeBytes() > PROMPT_BYTES_MAX;
        if (inline == null
                && isBeside
                && (!isLarge || contents.files().isStagedAndRead(file.digest()))
                && contents.staged().take(file.digest(), at.path())) {
            return adopt(entry, at, like);
        }
        boolean isOutsideLog = inline == null && file.sizeBytes() > Limits.INLINE_BYTES_MAX;
        if (isBeside && (isLarge || (isOutsideLog && !contents.fits(file.sizeBytes())))) {
            // Returning null makes the caller fetch the file data on another thread than the control loop.
            // The fetch can use an existing copy on this node, and frees disk space if necessary.
            return null;
        }
        if (isLarge) {
            Location copy =
                    at.directory().child(Name.of(PART + "copy-" + entry.id().value()));
            if (!file.equals(copied.remove(entry.id()))) {
                wanted = contents.has(file.digest()) ? new Copy(entry.id(), file, copy) : null;
                return null;
            }
            copy.root().rename(copy.path(), at.root(), at.path(), RenameMode.REPLACE);
            contents.staged().markCopied(file.digest());
            return new Staged(at, give(entry, at, like), false);
        }
        if (inline == null && !contents.has(file.digest())) {
            return null;
        }
        // Write the file under another name first. After a crash, a half-written file at `at` would be
        // mistaken for a user's edit. The reason is that the later swap moves the user's file from the folder
        // to `at`.
        Location part = isExchanged ? at.directory().child(Name.of(PART + incarnation + "." + count)) : at;
        Staged written = write(entry, file, inline, part, like);
        if (!isBeside && inline == null) {
            contents.staged().markCopied(file.digest());
        }
        return written == null || !isExchanged ? written : rename(written, at);
    }

    private Staged rename(Staged written, Location to) throws IOException {
        try {
            written.at().root().rename(written.at().path(), to.root(), to.path(), RenameMode.REPLACE);
        } catch (IOException refused) {
            written.close();
            throw refused;
        }
        FailPoint.STAGING_NAMED.pass();
        return new Staged(to, written.stamp(), false, written.open());
    }

    /// A task that copies local file data to a staging directory on another disk.
    public final class Copy {
        private final EntryId entry;
        private final Content.File content;
        private final Location to;

        private Copy(EntryId entry, Content.File content, Location to) {
            this.entry = entry;
            this.content = content;
            this.to = to;
        }

        /// Performs the copy, which can take a long time. Any thread may call this method.
        public void make() throws IOException {
            if (to.root().stat(to.path()) != null) {
                to.root().unlink(to.path());
            }
            try (FileHandle target = to.root().createExclusive(to.path(), 0600)) {
                if (!contents.copyTo(content, target)) {
                    throw new IOException(
                            "this node no longer has the file content with the digest " + content.digest());
                }
            }
        }

        /// Records that [#make] has copied the file, so that the next call of `stage` can use the copy.
        public void made() {
            copied.put(entry, content);
        }
    }

    /// Returns the task that copies a large file to another disk, if the last call of [#stage] needed such a
    /// copy. Run the task, and then call `stage` again. Returns null if no copy is needed, or if this node does
    /// not have the file data.
    public @Nullable Copy takeWanted() {
        Copy taken = wanted;
        wanted = null;
        return taken;
    }

    private @Nullable Staged write(Entry entry, Content.File file, @Nullable Bytes inline, Location at, Precedent like)
            throws IOException {
        Staged written = null;
        FileHandle target = at.root().createExclusive(at.path(), 0600);
        try {
            if (inline != null) {
                target.write(inline.buffer(), 0);
            } else if (!contents.copyTo(file, target)) {
                return null;
            }
            written = new Staged(at, finish(entry, target, like), false, staysOpen(entry) ? target : null);
            return written;
        } finally {
            if (written == null || written.open() == null) {
                target.close();
            }
            if (written == null) {
                at.root().unlink(at.path());
            }
        }
    }

    /// Returns whether the staged file should stay open until it has been renamed into the folder. An executable
    /// is never kept open, because Linux refuses to run a file that is open for writing.
    private static boolean staysOpen(Entry entry) {
        return (entry.attributes().mode() & EXECUTABLE) == 0;
    }

    /// Applies the replicated attributes to a downloaded file, unless the file already has these attributes.
    private Staged adopt(Entry entry, Location at, Precedent like) throws IOException {
        // A read-only file cannot be opened for writing.
        FileHandle file = staysOpen(entry) ? Io.orNull(() -> at.root().openWrite(at.path())) : null;
        if (file == null) {
            return new Staged(at, give(entry, at, like), true);
        }
        try {
            Stamp stamp = owners.xattrs().stamp(file);
            if (!kept.isEmpty()
                    || !entry.attributes().extended().isEmpty()
                    || !owners.grants().isGiven(entry.attributes(), stamp, like)) {
                stamp = finish(entry, file, stamp, like);
            }
            return new Staged(at, stamp, true, file);
        } catch (IOException refused) {
            file.close();
            throw refused;
        }
    }

    private Stamp finish(Entry entry, FileHandle target, Precedent like) throws IOException {
        made = made == null ? target.stampWithLists() : made;
        return finish(entry, target, made, like);
    }

    /// Applies the replicated attributes to an open file, and returns the new stat data.
    ///
    /// @param now the current owner, group and ACLs of the file
    private Stamp finish(Entry entry, FileHandle target, Stamp now, Precedent like) throws IOException {
        giveExtended(entry, now, target);
        Stamp given = owners.grants().give(entry.attributes(), now, like, target);
        target.setMtime(entry.attributes().mtimeNanos());
        FailPoint.STAGING_WRITTEN.pass();
        boolean isPlain = "".equals(given.lists()) && owners.xattrs().selection() == AttributeSelection.NONE;
        return isPlain ? target.stamp().having("") : owners.xattrs().stamp(target);
    }

    private void giveExtended(Entry entry, Stamp now, EntryPermissions permissions) throws IOException {
        owners.xattrs().keep(kept, entry.name(), permissions);
        owners.xattrs().give(ExtendedAttributes.NONE, entry.attributes().extended(), now, permissions);
    }

    private Stamp give(Entry entry, Location at, Precedent like) throws IOException {
        Stamp now = stamp(at);
        EntryPermissions permissions = at.root().rights(at.path(), now);
        giveExtended(entry, now, permissions);
        owners.grants().give(entry.attributes(), now, like, permissions);
        at.root().setMtime(at.path(), entry.attributes().mtimeNanos());
        return stamp(at);
    }

    private Stamp stamp(Location at) throws IOException {
        Stamp stamp = owners.xattrs().stat(at.root(), at.path());
        if (stamp == null) {
            throw new IOException(
                    "the staged file has disappeared: " + at.root().location() + "/" + at.path());
        }
        return stamp;
    }

    /// Undoes [#stage] for a file that was not moved into the folder after all. A downloaded file is moved back
    /// to the directory `staged`. A file that was only a copy is deleted.
    public void giveBack(Content content, Staged staged) throws IOException {
        staged.close();
        if (content instanceof Content.File file && staged.isTaken()) {
            removeExtended(staged);
            contents.staged().restage(file.digest(), staged.at().path());
        } else {
            staged.at().root().unlink(staged.at().path());
        }
    }

    /// The content may be taken again for another revision or another entry, which must not inherit the extended
    /// attributes of this one.
    private static void removeExtended(Staged staged) throws IOException {
        Location at = staged.at();
        LocalAttributes given = at.root().localAttributes(at.path());
        if (given == null || given.isEmpty()) {
            return;
        }
        EntryPermissions permissions = at.root().rights(at.path(), staged.stamp());
        permissions.setMode(0600);
        for (Bytes name :
                given.without(Set.of(LocalAttributes.SELINUX_LABEL)).values().keySet()) {
            boolean _ = permissions.setExtended(name, null);
        }
    }
}

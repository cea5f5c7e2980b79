package dev.lockstep.disk.content;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.folder.Rights;
import dev.lockstep.disk.folder.metadata.KeptAttributes;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.owners.Owners;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Writes the next revision of an entry, complete and with its attributes, on the disk of its target, so that
/// placing it takes one rename. Owned by the control loop.
public final class Staging {
    /// Prefix for the names of files that are being written.
    public static final String PART = "place.part-";

    /// Prefix for the names of deleted directories that are being emptied.
    public static final String TREE = "tree-";
    /// Larger contents are copied to another disk outside the control loop.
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
    /// A file that this node created here. All other new files have the same owner, group and access control
    /// lists.
    private @Nullable Stamp made;

    /// The directory of the last new file, which need not be asked for its label again.
    private @Nullable Stamp labelling;

    private KeptAttributes label = KeptAttributes.NONE;
    /// Of the file that is staged now.
    private KeptAttributes kept = KeptAttributes.NONE;

    /// @param beside the staging directory on the folder's own disk
    /// @param incarnation counts the starts of this node, so that names never repeat after a kill
    public Staging(Location beside, ContentStore contents, FolderIndex index, long incarnation, Owners owners) {
        this.beside = beside;
        this.contents = contents;
        this.index = index;
        this.incarnation = incarnation;
        this.owners = owners;
    }

    /// @param stamp has the size and mtime that the placed file must still have
    /// @param isTaken whether the file is a received content, of which this node has no other copy
    /// @param open the file, if it is still open for writing. Closing it under its final name gives watchers
    ///     the event of a saved file
    public record Staged(
            Location at,
            Stamp stamp,
            boolean isTaken,
            @Nullable FileHandle open) {
        Staged(Location at, Stamp stamp, boolean isTaken) {
            this(at, stamp, isTaken, null);
        }
    }

    /// @param to the target
    /// @param replaced the content to exchange it with; null if the target is free
    /// @param like provides the owner if the agreed one cannot be set
    /// @return null if the content must be fetched or copied first, see [#takeWanted]
    public @Nullable Staged stage(Entry entry, Location to, @Nullable Content replaced, Revision base, Stamp like)
            throws IOException {
        kept = replaced == null ? label(to, like) : to.root().keptAttributes(to.path(), false);
        Staged staged = stageOnce(entry, to, replaced, base, like);
        if (staged == null || staged.isTaken() || !isNumberKnown(staged.stamp())) {
            return staged;
        }
        // The next file gets another inode number, because this one still exists.
        Staged other = stageOnce(entry, to, replaced, base, like);
        giveBack(entry.content(), staged);
        return other;
    }

    private KeptAttributes label(Location to, Stamp directory) throws IOException {
        if (!directory.equals(labelling)) {
            label = to.root().keptAttributes(to.path(), true);
            labelling = directory;
        }
        return label;
    }

    /// Whether a new file has the inode number and birth time of a deleted file that the index still contains.
    private boolean isNumberKnown(Stamp made) {
        return index.record(new Inode(made.device(), made.inode(), made.birthNanos(), 0)) != null;
    }

    private @Nullable Staged stageOnce(Entry entry, Location to, @Nullable Content replaced, Revision base, Stamp like)
            throws IOException {
        String expected = replaced == null ? StagedName.NOTHING : StagedName.print(replaced);
        String placed = StagedName.print(entry.content());
        StagedName name = StagedName.place(entry.id(), base, expected, entry.revision(), placed, nextUnique());
        Location at = directory(to, like.device()).child(name.toName());
        return switch (entry.content()) {
            case Content.File file -> stageFile(entry, file, at, replaced != null, like);
            case Content.Symlink link -> {
                at.root().symlink(link.target(), at.path());
                yield new Staged(at, give(entry, at, like), false);
            }
            case Content.Directory _ -> throw new IllegalArgumentException("directories are not staged");
        };
    }

    /// Notes that a directory is about to be made, in a link that the caller removes once the directory has its record.
    /// It is not staged like a file: it inherits set-group-ID, quota, encryption and other flags where it is made.
    ///
    /// @return null if the link cannot be made: then a kill may give the directory an entry of its own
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

    /// A free name for a file that is taken out of the folder.
    public Location removed(Content content, IndexRecord old, Location from) throws IOException {
        String print = StagedName.print(content);
        return directory(from, old.inode().device())
                .child(StagedName.gone(old.id(), old.revision(), print, nextUnique())
                        .toName());
    }

    /// A free name for a directory of the folder's own disk that is taken out with its files.
    public Location removedTree(IndexRecord directory) {
        return beside.child(Name.of(TREE + directory.id().value() + "-" + incarnation + "." + ++count));
    }

    /// The staging directory on the disk of a location.
    private Location directory(Location of, long device) throws IOException {
        return device == Inode.ROOT.device() || !of.isInFolder()
                ? beside
                : new Location(
                        of.root(),
                        of.root().disks().staging(of.root(), of.path().parent(), device),
                        false);
    }

    /// Another free name for a staged file, or for the one that it replaces.
    public Location another(Location staged) {
        StagedName name = StagedName.parse(staged.path().name()).orElseThrow();
        return staged.directory().child(name.with(nextUnique()).toName());
    }

    private StagedName.Unique nextUnique() {
        return new StagedName.Unique(incarnation, ++count);
    }

    private @Nullable Staged stageFile(Entry entry, Content.File file, Location at, boolean isExchanged, Stamp like)
            throws IOException {
        Bytes inline = contents.inline().get(file.digest());
        boolean isBeside = at.directory().equals(beside);
        boolean isLarge = inline == null && file.sizeBytes() > PROMPT_BYTES_MAX;
        if (inline == null
                && isBeside
                && (!isLarge || contents.files().isStagedAndRead(file.digest()))
                && contents.staged().take(file.digest(), at.path())) {
            return adopt(entry, at, isExchanged, like);
        }
        boolean isOutsideLog = inline == null && file.sizeBytes() > Limits.INLINE_BYTES_MAX;
        if (isBeside && (isLarge || (isOutsideLog && !contents.fits(file.sizeBytes())))) {
            // If this node has the content elsewhere, fetching finds it and makes room, outside the control loop.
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
        if (inline != null && staysOpen(entry, isExchanged)) {
            return writeOpen(entry, inline, at, like);
        }
        // The final name may later hold a user's bytes, so this node's file gets it only when complete.
        Location part = isExchanged ? at.directory().child(Name.of(PART + incarnation + "." + count)) : at;
        Stamp stamp = write(entry, file, inline, part, like);
        if (stamp != null && isExchanged) {
            part.root().rename(part.path(), at.root(), at.path(), RenameMode.REPLACE);
            FailPoint.STAGING_NAMED.pass();
        }
        if (!isBeside && inline == null) {
            contents.staged().markCopied(file.digest());
        }
        return stamp == null ? null : new Staged(at, stamp, false);
    }

    /// A content of this node that must be copied to another disk.
    public final class Copy {
        private final EntryId entry;
        private final Content.File content;
        private final Location to;

        private Copy(EntryId entry, Content.File content, Location to) {
            this.entry = entry;
            this.content = content;
            this.to = to;
        }

        /// May take long. Any thread.
        public void make() throws IOException {
            if (to.root().stat(to.path()) != null) {
                to.root().unlink(to.path());
            }
            try (FileHandle target = to.root().createExclusive(to.path(), 0600)) {
                if (!contents.copyTo(content, target)) {
                    throw new IOException("the content is not on this node any more: " + content.digest());
                }
            }
        }

        /// Call after [#make]; then the entry can be staged.
        public void made() {
            copied.put(entry, content);
        }
    }

    /// The copy that the last call of [#stage] needs first; null if it needs none, or this node lacks the
    /// content.
    public @Nullable Copy takeWanted() {
        Copy taken = wanted;
        wanted = null;
        return taken;
    }

    private @Nullable Stamp write(Entry entry, Content.File file, @Nullable Bytes inline, Location at, Stamp like)
            throws IOException {
        boolean isWritten = false;
        try (FileHandle target = at.root().createExclusive(at.path(), 0600)) {
            if (inline != null) {
                target.write(inline.buffer(), 0);
            } else if (!contents.copyTo(file, target)) {
                return null;
            }
            Stamp stamp = finish(entry, target, like);
            isWritten = true;
            return stamp;
        } finally {
            if (!isWritten) {
                at.root().unlink(at.path());
            }
        }
    }

    /// Nobody can start a program while it is open for writing.
    private static boolean staysOpen(Entry entry, boolean isExchanged) {
        return !isExchanged && (entry.attributes().mode() & EXECUTABLE) == 0;
    }

    private Staged writeOpen(Entry entry, Bytes inline, Location at, Stamp like) throws IOException {
        FileHandle target = at.root().createExclusive(at.path(), 0600);
        try {
            target.write(inline.buffer(), 0);
            return new Staged(at, finish(entry, target, like), false, target);
        } catch (IOException refused) {
            target.close();
            at.root().unlink(at.path());
            throw refused;
        }
    }

    /// Gives a received file the attributes that have not come with it.
    private Staged adopt(Entry entry, Location at, boolean isExchanged, Stamp like) throws IOException {
        FileHandle file = staysOpen(entry, isExchanged) ? openOrNull(at) : null;
        if (file == null) {
            return new Staged(at, give(entry, at, like), true);
        }
        try {
            Stamp stamp = file.stampWithLists();
            if (!kept.isEmpty() || !owners.isGiven(entry.attributes(), stamp, like)) {
                stamp = finish(entry, file, stamp, like);
            }
            return new Staged(at, stamp, true, file);
        } catch (IOException refused) {
            file.close();
            throw refused;
        }
    }

    private static @Nullable FileHandle openOrNull(Location at) {
        try {
            return at.root().openWrite(at.path());
        } catch (FolderException readOnly) {
            return null;
        }
    }

    /// Gives a file that this node has just written its attributes.
    private Stamp finish(Entry entry, FileHandle target, Stamp like) throws IOException {
        made = made == null ? target.stampWithLists() : made;
        return finish(entry, target, made, like);
    }

    /// @param now owner, group and access control lists of the file
    private Stamp finish(Entry entry, FileHandle target, Stamp now, Stamp like) throws IOException {
        if (!kept.isEmpty()) {
            target.setKept(kept);
        }
        Stamp given = owners.give(entry.attributes(), now, like, target);
        target.setMtime(entry.attributes().mtimeNanos());
        FailPoint.STAGING_WRITTEN.pass();
        return "".equals(given.lists()) ? target.stamp().having("") : target.stampWithLists();
    }

    private Stamp give(Entry entry, Location at, Stamp like) throws IOException {
        Stamp now = stamp(at);
        Rights rights = at.root().rights(at.path(), now);
        if (!kept.isEmpty()) {
            rights.setKept(kept);
        }
        owners.give(entry.attributes(), now, like, rights);
        at.root().setMtime(at.path(), entry.attributes().mtimeNanos());
        return stamp(at);
    }

    private static Stamp stamp(Location at) throws IOException {
        Stamp stamp = at.root().statWithLists(at.path());
        if (stamp == null) {
            throw new IOException("staged file vanished: " + at.root().location() + "/" + at.path());
        }
        return stamp;
    }

    /// Undoes [#stage] for a file that was not placed: a received content stays staged, a copy is removed.
    public void giveBack(Content content, Staged staged) throws IOException {
        if (staged.open() != null) {
            staged.open().close();
        }
        if (content instanceof Content.File file && staged.isTaken()) {
            contents.staged().restage(file.digest(), staged.at().path());
        } else {
            staged.at().root().unlink(staged.at().path());
        }
    }
}

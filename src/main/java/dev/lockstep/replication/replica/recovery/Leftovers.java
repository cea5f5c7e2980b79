package dev.lockstep.replication.replica.recovery;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.StagedName;
import dev.lockstep.disk.content.Staging;
import dev.lockstep.disk.content.read.FileDigests;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.Renames;
import dev.lockstep.disk.folder.metadata.DirectoryItem;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.Writer;
import dev.lockstep.disk.owners.Owners;
import dev.lockstep.replication.materialize.DisplacedFiles;
import dev.lockstep.replication.materialize.DoubtfulFiles;
import dev.lockstep.replication.replica.core.FolderStores;
import dev.lockstep.replication.scan.Scans;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Cleans up the files that the previous run left in a staging directory. Besides the main staging directory,
/// each disk that is mounted in the folder has its own. Committed revisions are returned to the content store,
/// and files that a user has edited are returned to the folder. The main staging directory is cleaned up before
/// the first scan.
public final class Leftovers {
    private static final Logger log = LoggerFactory.getLogger(Leftovers.class);

    private final FolderRoot root;
    /// The staging directory for the folder's own disk.
    private final Location beside;

    private final FolderIndex index;
    private final Observation observation;
    private final ContentStore contents;
    private final Owners owners;
    private final DisplacedFiles takenOut;
    private final DoubtfulFiles doubtful;
    private final Scans scans;

    public Leftovers(
            FolderStores stores, ObservedFolder disk, Scans scans, DisplacedFiles takenOut, DoubtfulFiles doubtful) {
        this.root = stores.root();
        this.beside = stores.staged();
        this.index = stores.index();
        this.observation = disk.observation();
        this.contents = stores.contents();
        this.owners = disk.owners();
        this.takenOut = takenOut;
        this.doubtful = doubtful;
        this.scans = scans;
    }

    DoubtfulFiles doubtful() {
        return doubtful;
    }

    /// Cleans up the staging directory for the folder's own disk.
    ///
    /// @param loss null if there was no power loss
    /// @throws IOException if the directory cannot be listed. A single file that cannot be read is only logged
    void settle(@Nullable AfterPowerLoss loss) throws IOException {
        List<DirectoryItem> left = beside.root().list(beside.path());
        Set<Name> names = left.stream()
                .filter(DirectoryItem::isNameable)
                .map(DirectoryItem::name)
                .collect(Collectors.toSet());
        index.below(Inode.ASIDE).stream()
                .filter(top -> top.diskName().name().toString().startsWith(Staging.TREE))
                .forEach(this::restoreRecord);
        index.below(Inode.ASIDE).stream()
                .filter(record -> !names.contains(record.diskName().name()))
                .forEach(record -> observation.miss(record.inode()));
        settle(left, beside, loss);
    }

    /// Cleans up the staging directories of the disks that were found in the folder since the last call.
    void settleDisks(@Nullable AfterPowerLoss loss) {
        for (RelativePath one = root.disks().takeNew();
                one != null;
                one = root.disks().takeNew()) {
            try {
                boolean isThere = root.stat(one) != null;
                settle(isThere ? root.list(one) : List.of(), new Location(root, one, false), loss);
            } catch (IOException unreadable) {
                log.atWarn()
                        .addKeyValue("cause", unreadable.toString())
                        .log("cannot read a disk mounted in the folder");
            }
        }
    }

    private void settle(List<DirectoryItem> left, Location directory, @Nullable AfterPowerLoss loss) {
        Map<EntryId, List<Inode>> replaced = replacedFiles(left);
        for (DirectoryItem item : left) {
            if (!item.isNameable()) {
                continue;
            }
            Location file = directory.child(item.name());
            try {
                Stamp stamp = file.root().stat(file.path());
                StagedName name = StagedName.parse(item.name()).orElse(null);
                boolean isPart = item.name().toString().startsWith(Staging.PART);
                boolean isEmpty = stamp != null && stamp.kind() == Kind.FILE && stamp.sizeBytes() == 0;
                if (isPart || (loss != null && isEmpty)) {
                    // Neither file is worth keeping. A partial file was never in the folder. An empty file may
                    // have been truncated by the power loss, and returning it to the folder could replicate that
                    // damage.
                    remove(file);
                } else if (stamp != null && item.name().toString().startsWith(Staging.TREE)) {
                    returnTree(file, stamp);
                } else if (name != null && name.placed().equals(StagedName.print(new Content.Directory()))) {
                    recordDirectory(name, file);
                } else if (stamp != null && name != null) {
                    forgetRecord(name, stamp, replaced.getOrDefault(name.entry(), List.of()));
                    settle(name, file, stamp, loss);
                } else if (stamp != null && item.name().toString().startsWith("aside-")) {
                    returnToFolder(item.name(), file, stamp);
                }
            } catch (IOException refused) {
                log.atWarn()
                        .addKeyValue("file", file.path())
                        .addKeyValue("cause", refused.toString())
                        .log("cannot clean up a staged file from the previous run; leaving it in place");
            }
        }
    }

    /// Gives the record of a deleted tree its former name again, which release 1.2 has stored as its intent.
    private void restoreRecord(IndexRecord top) {
        IndexRecord record = top.resumed(top.intent().orElseThrow().diskName(), top.attributes());
        index.putMissing(record);
        observation.miss(record.inode());
    }

    /// Moves a directory from the staging directory back into the folder. Release 1.2 had moved the directory out in
    /// order to delete it. Reconciliation removes its files again, unless a program has written to them.
    private void returnTree(Location tree, Stamp stamp) throws IOException {
        IndexRecord record = index.record(
                Inode.of(stamp, new DiskName(Inode.ASIDE, tree.path().name())));
        RelativePath path = record == null ? null : index.path(record);
        takenOut.giveBack(tree, path == null ? RelativePath.ROOT.child(Name.of("recovered")) : path);
    }

    private static void remove(Location file) throws IOException {
        file.root().unlink(file.path());
    }

    /// Recovers a file that the previous run was moving into or out of the folder. The file's name identifies two
    /// revisions: the new one, and the old one that was being replaced.
    ///
    /// If the file has the new revision, it never reached the folder. It is kept in the staging directory, unless
    /// it is only a copy. If the file has the old revision, it was already replaced, and is moved to the history.
    ///
    /// Any other content may be an edit that a program made just as the file was replaced, so the file is
    /// returned to the folder. The file is deleted only in two cases where it cannot be an edit: it replaced
    /// nothing and so was never in the folder, or it is a revision that a power loss has left incomplete.
    private void settle(StagedName name, Location file, Stamp stamp, @Nullable AfterPowerLoss loss) throws IOException {
        Content content = content(file, stamp);
        String print = StagedName.print(content);
        boolean isBeside = file.isDirectlyIn(beside);
        if (print.equals(name.placed())) {
            if (isBeside && content instanceof Content.File large) {
                contents.staged().restage(large.digest(), file.path());
            } else {
                // Nothing is lost, because a file that was staged on another disk is only a copy.
                remove(file);
            }
        } else if (print.equals(name.expected())) {
            if (content instanceof Content.File old) {
                doubtful.addLeftover(new DoubtfulFiles.Displaced(file, old, name.entry(), pathOf(name.entry())), stamp);
            } else {
                remove(file);
            }
        } else if (name.use() == StagedName.Use.PLACE && name.expected().equals(StagedName.NOTHING)) {
            // This file was staged for a name that was still free, so it cannot be an old file that was
            // replaced. It can only be an incomplete copy of the new content.
            remove(file);
        } else {
            if (name.expected().startsWith("f")) {
                contents.files().unlinkUnverified(Digest.parse(name.expected().substring(1)), stamp);
            }
            if (loss != null
                    && content instanceof Content.File torn
                    && loss.revisionIn(file.root(), file.path(), torn, stamp, name.entry())
                            .isPresent()) {
                remove(file);
            } else {
                takenOut.giveBack(file, pathOf(name.entry()));
            }
        }
    }

    private RelativePath pathOf(EntryId entry) {
        IndexRecord record = index.main(entry);
        RelativePath known = record == null ? null : index.path(record);
        return known == null ? RelativePath.ROOT.child(Name.of("recovered")) : known;
    }

    /// Writes the missing index record of a directory that the node created just before it stopped, see
    /// [Staging#announce].
    private void recordDirectory(StagedName name, Location note) throws IOException {
        RelativePath path = RelativePath.of(note.root().readlink(note.path()));
        Inode parent = observation.recordedAt(path.parent());
        Stamp made = owners.xattrs().stat(root, path);
        if (parent != null && made != null && made.kind() == Kind.DIRECTORY && index.main(name.entry()) == null) {
            DiskName diskName = new DiskName(parent, path.name());
            Inode inode = Inode.of(made, diskName);
            if (index.record(inode) == null) {
                index.put(new IndexRecord(
                        name.entry(),
                        inode,
                        diskName,
                        new Content.Directory(),
                        name.revision(),
                        owners.attributesOf(made),
                        false,
                        Optional.empty(),
                        made,
                        true,
                        Writer.NONE,
                        FileKind.PLAIN));
            }
        }
        remove(note);
    }

    /// Removes the index record that shows a staged file in the folder. If the file was about to replace another one,
    /// its catalog entry is linked to that file again.
    ///
    /// @param files the files of the entry, see [#replacedFiles]
    private void forgetRecord(StagedName name, Stamp stamp, List<Inode> files) {
        Inode inode = Inode.of(stamp, new DiskName(Inode.ASIDE, Name.of("nowhere")));
        IndexRecord promised = index.record(inode);
        RelativePath path = promised == null ? null : index.path(promised);
        index.remove(inode);
        if (path == null) {
            return;
        }
        if (index.main(name.entry()) == null) {
            files.stream().map(index::record).filter(Objects::nonNull).forEach(index::put);
        }
        scans.now(path);
    }

    /// Returns the recorded files of each entry that has a staged file. This searches the whole index, because a file
    /// that was being replaced can no longer be looked up by its entry, and a user may have renamed it.
    private Map<EntryId, List<Inode>> replacedFiles(List<DirectoryItem> left) {
        Map<EntryId, List<Inode>> files = new HashMap<>();
        left.stream()
                .filter(DirectoryItem::isNameable)
                .flatMap(item -> StagedName.parse(item.name()).stream())
                .forEach(name -> files.put(name.entry(), new ArrayList<>()));
        if (!files.isEmpty()) {
            index.forEach(record ->
                    Optional.ofNullable(files.get(record.id())).ifPresent(inodes -> inodes.add(record.inode())));
        }
        return files;
    }

    private static Content content(Location file, Stamp stamp) throws IOException {
        if (stamp.kind() == Kind.SYMLINK) {
            return new Content.Symlink(file.root().readlink(file.path()));
        }
        try (var open = file.root().openRead(file.path())) {
            return new Content.File(FileDigests.of(open, stamp.sizeBytes()), stamp.sizeBytes());
        }
    }

    /// Moves a file or directory that an older release left in the staging directory back into the folder. Those
    /// releases parked a file there until its new name became free. The path in the file's index record is
    /// ignored.
    private void returnToFolder(Name name, Location file, Stamp stamp) throws IOException {
        IndexRecord record = index.record(Inode.of(stamp, new DiskName(Inode.ASIDE, name)));
        if (record == null) {
            takenOut.giveBack(file, RelativePath.ROOT.child(name));
            return;
        }
        DiskName aside =
                DiskName.aside(Inode.ROOT, record.id(), one -> index.at(one) == null || one.equals(record.diskName()));
        index.remove(record.inode());
        index.put(record.resumed(aside, record.attributes())
                .at(aside)
                .on(record.inode().movedTo(aside)));
        Renames.toFree(file, new Location(root, RelativePath.ROOT.child(aside.name()), true));
    }
}

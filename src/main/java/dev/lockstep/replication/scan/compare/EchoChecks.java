package dev.lockstep.replication.scan.compare;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.owners.Owners;
import dev.lockstep.replication.reconcile.ProposedFiles;
import dev.lockstep.replication.scan.compare.FolderScanner.Cause;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/// Recognizes the events of this node's own changes by the state of the file, so that they cause no comparison.
/// Only the control loop uses this class.
public final class EchoChecks {
    /// The events of older changes of attributes cause a comparison.
    private static final int ATTRIBUTES_MAX = 1024;

    private final FolderRoot root;
    private final FolderIndex index;
    private final Observation observation;
    private final Owners owners;
    private final ProposedFiles undecided;
    private final StampProof proof;

    /// The files that have got new attributes from this node, until their events arrive.
    private final SequencedMap<RelativePath, Inode> attributes = new LinkedHashMap<>();

    EchoChecks(ObservedFolder folder, StampProof proof) {
        this.root = folder.root();
        this.index = folder.index();
        this.observation = folder.observation();
        this.owners = folder.owners();
        this.undecided = folder.undecided();
        this.proof = proof;
    }

    /// Returns whether the event of a rename to the path is an echo: the path has the file that this node has
    /// placed there, and a comparison would find it unchanged. This costs one statx(2).
    public boolean isOfRename(RelativePath path) {
        return unchangedSincePlaced(path, index.at(path)) != null;
    }

    /// Records that this node has given the file new attributes.
    public void expectAttributes(RelativePath path, Inode file) {
        if (attributes.size() >= ATTRIBUTES_MAX) {
            attributes.pollFirstEntry();
        }
        attributes.put(path, file);
    }

    /// Like [#isOfRename], for the event of new attributes that this node has given the file. That event may also
    /// stand for a program's change of the access control lists, so these are read too.
    public boolean takeAttributes(RelativePath path) {
        Inode file = attributes.remove(path);
        IndexRecord record = file == null ? null : index.record(file);
        Stamp stamp = unchangedSincePlaced(path, record);
        return record != null
                && stamp != null
                && record.stamp().equals(Io.orNull(() -> owners.xattrs().complete(root, path, stamp)));
    }

    /// Returns the stat data of the path if it proves that the file is as recorded, and null otherwise.
    private @Nullable Stamp unchangedSincePlaced(RelativePath path, @Nullable IndexRecord record) {
        if (record == null
                || !(record.content() instanceof Content.File)
                || !record.isOrdinary()
                || record.stamp().lists() == null
                || owners.xattrs().isIncomplete(record.stamp())
                || observation.isDiffering(record.inode())
                || undecided.contains(record.inode())
                || !path.equals(observation.path(record.diskName()))) {
            return null;
        }
        Stamp stamp = Io.orNull(() -> root.stat(path));
        return stamp != null && stamp.isUnchangedSince(record.stamp()) && proof.isProof(record, stamp, Cause.MOVED)
                ? stamp
                : null;
    }
}

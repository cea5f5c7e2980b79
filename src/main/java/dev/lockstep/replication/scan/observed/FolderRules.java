package dev.lockstep.replication.scan.observed;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.ignore.GeneratedFiles;
import dev.lockstep.disk.ignore.IgnoreRules;
import dev.lockstep.disk.ignore.IgnoredPaths;
import dev.lockstep.replication.order.OrderedDirectories;
import java.io.IOException;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The rules in this folder's `.lockstepignore`, `.lockstepgenerated` and `.lockstepordered`, which are
/// replicated files in its root.
///
/// `FolderScanner` leaves out a new file that the [IgnoreRules] match, and a new directory with only such files. A
/// replicated entry stays so under a new rule, until `Forgetter` releases it; then every node keeps its file. A
/// change of the rules has the whole folder compared. `ProposalGate` holds new files back until this folder has the
/// cluster's rules. No entry is placed over an ignored file. The control loop reads the files; any thread matches.
public final class FolderRules implements IgnoredPaths {
    /// In the root of the folder.
    public static final Set<Name> FILES = Set.of(IgnoreRules.FILE, GeneratedFiles.FILE, OrderedDirectories.FILE);

    public static final RelativePath PATH = RelativePath.ROOT.child(IgnoreRules.FILE);

    private static final Logger log = LoggerFactory.getLogger(FolderRules.class);

    private final FolderRoot root;
    private volatile IgnoreRules rules = IgnoreRules.NONE;
    private volatile GeneratedFiles generated = new GeneratedFiles(Bytes.EMPTY);
    private volatile OrderedDirectories.Listed ordered = OrderedDirectories.Listed.parse(Bytes.EMPTY);
    private Bytes text = Bytes.EMPTY;

    /// Of the ignore file when it was read last; null until it has had a rule, and while it is missing.
    private @Nullable Stamp stamp;

    public FolderRules(FolderRoot root) {
        this.root = root;
    }

    /// Reads the files again.
    ///
    /// @return whether the ignore rules have changed
    public boolean read() {
        readLists();
        try {
            boolean wasUsed = stamp != null;
            stamp = null;
            Stamp before = wasUsed ? root.stat(PATH) : null;
            Bytes now = IgnoreRules.read(root, IgnoreRules.FILE);
            stamp = wasUsed || now.size() == 0 ? before : root.stat(PATH);
            if (now.equals(text)) {
                return false;
            }
            text = now;
            rules = IgnoreRules.parse(now);
        } catch (IOException unreadable) {
            // The old rules stay valid; the scan lists the file as unreadable.
            log.atDebug()
                    .addKeyValue("cause", unreadable.toString())
                    .log("ignore rules unreadable; the old ones stay valid");
            return false;
        }
        return true;
    }

    /// Whether the ignore file has changed since it was read: a scan can be ahead of the event that says so.
    public boolean isOutdated() {
        Stamp then = stamp;
        try {
            Stamp now = then == null ? null : root.stat(PATH);
            return then != null && now != null && !now.isUnchangedSince(then);
        } catch (IOException unreadable) {
            return false;
        }
    }

    private void readLists() {
        try {
            generated = new GeneratedFiles(IgnoreRules.read(root, GeneratedFiles.FILE));
            ordered = OrderedDirectories.Listed.parse(IgnoreRules.read(root, OrderedDirectories.FILE));
        } catch (IOException unreadable) {
            // The old list stays valid; the scan lists the file as unreadable.
        }
    }

    /// Whether other files may be ignored below a directory after its rename.
    public boolean dependOn(RelativePath from, RelativePath to) {
        return rules.isAnyAnchored() || rules.isIgnored(from, true) || rules.isIgnored(to, true);
    }

    public OrderedDirectories.Listed ordered() {
        return ordered;
    }

    public GeneratedFiles generated() {
        return generated;
    }

    @Override
    public boolean isAny() {
        return rules.isAny();
    }

    @Override
    public boolean isIgnored(RelativePath path, boolean isDirectory) {
        return rules.isIgnored(path, isDirectory);
    }
}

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

/// The rules from this folder's `.lockstepignore`, `.lockstepgenerated`, `.lockstepordered` and `.lockstepplain`,
/// which are replicated files in the root of the folder.
///
/// `FolderScanner` skips a new file that matches the [IgnoreRules], and a new directory that contains only such
/// files. If a new rule matches an entry that is already replicated, the entry stays replicated until `Forgetter`
/// releases it. Every node then keeps its own copy of the file. A replicated entry never overwrites an ignored
/// file.
///
/// A change of the ignore rules causes a scan of the whole folder. `ProposalGate` holds back new files until this
/// folder has the cluster's current rules, and all of them can be applied. Only the control loop reads the files,
/// but any thread may match paths.
public final class FolderRules implements IgnoredPaths {
    public static final Name PLAIN = Name.of(".lockstepplain");

    public static final Set<Name> FILES = Set.of(IgnoreRules.FILE, GeneratedFiles.FILE, OrderedDirectories.FILE, PLAIN);

    public static final RelativePath PATH = RelativePath.ROOT.child(IgnoreRules.FILE);

    private static final Logger log = LoggerFactory.getLogger(FolderRules.class);

    private final FolderRoot root;
    private final Runnable changed;
    private volatile IgnoreRules rules = IgnoreRules.NONE;
    private volatile GeneratedFiles generated = new GeneratedFiles(Bytes.EMPTY);
    private volatile OrderedDirectories.Listed ordered = OrderedDirectories.Listed.parse(Bytes.EMPTY);
    private volatile IgnoreRules plain = IgnoreRules.NONE;
    private Bytes text = Bytes.EMPTY;

    /// The stat data of the ignore file when it was last read. Null if the file is missing or has always been
    /// empty.
    private @Nullable Stamp stamp;

    /// @param changed runs when other ignore rules have taken effect
    public FolderRules(FolderRoot root, Runnable changed) {
        this.changed = changed;
        this.root = root;
    }

    /// Reads the rule files again, and returns whether the ignore rules have changed.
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
            changed.run();
        } catch (IOException unreadable) {
            // The old rules remain in effect, and the scan reports the file as unreadable.
            log.atDebug()
                    .addKeyValue("cause", unreadable.toString())
                    .log("cannot read the ignore rules; the previous rules remain in effect");
            return false;
        }
        return true;
    }

    /// Returns whether the ignore file has changed since it was read. A scan can find new files before the event
    /// for that change arrives.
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
            plain = IgnoreRules.parse(IgnoreRules.read(root, PLAIN));
            ordered = OrderedDirectories.Listed.parse(IgnoreRules.read(root, OrderedDirectories.FILE));
        } catch (IOException unreadable) {
            // The previous patterns for generated files and ordered directories remain in effect. The scan
            // reports the rule file as unreadable.
        }
    }

    /// Returns whether renaming a directory from `from` to `to` can change which files below it are ignored.
    public boolean dependOn(RelativePath from, RelativePath to) {
        return rules.isAnyAnchored() || rules.isIgnored(from, true) || rules.isIgnored(to, true);
    }

    /// See [IgnoreRules#isIncomplete].
    public boolean isIncomplete() {
        return rules.isIncomplete();
    }

    public OrderedDirectories.Listed ordered() {
        return ordered;
    }

    /// Returns whether a SQLite database at the path is to be replicated as ordinary files.
    public boolean isPlain(RelativePath path) {
        return plain.isIgnored(path, false);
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

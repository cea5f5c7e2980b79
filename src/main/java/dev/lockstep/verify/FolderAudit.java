package dev.lockstep.verify;

import dev.lockstep.catalog.Catalog;
import dev.lockstep.catalog.TreeDigest;
import dev.lockstep.folder.FolderRoot;
import dev.lockstep.folder.Stamp;
import dev.lockstep.index.FolderIndex;
import dev.lockstep.index.IndexRecord;
import dev.lockstep.model.Entry;
import dev.lockstep.model.EntryId;
import dev.lockstep.model.NodeId;
import dev.lockstep.model.RelativePath;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Compares catalog, folder index and disk of one node. Read-only. Any thread.
public final class FolderAudit {
    private static final int DIFFERENCES_MAX = 200;
    private static final int COMPARISONS_MAX = 3;

    private final NodeId node;
    private final Catalog catalog;
    private final FolderIndex index;
    private final FolderRoot root;

    public FolderAudit(NodeId node, Catalog catalog, FolderIndex index, FolderRoot root) {
        this.node = node;
        this.catalog = catalog;
        this.index = index;
        this.root = root;
    }

    /// Commits that are still being placed look like differences, so the comparison is repeated while new commits
    /// arrive.
    public TreeState tree() {
        TreeState tree = compare();
        for (int again = 1; again < COMPARISONS_MAX && hasMovedOn(tree); again++) {
            tree = compare();
        }
        return tree;
    }

    private boolean hasMovedOn(TreeState tree) {
        return !tree.differences().isEmpty() && catalog.appliedIndex() > tree.index();
    }

    private TreeState compare() {
        return catalog.walk(view -> {
            List<String> differences = new ArrayList<>();
            view.forEachEntry(want -> compare(want, view.path(want.id()), differences));
            TreeDigest folder = new TreeDigest();
            index.forEach(record -> {
                folder.add(entry(record));
                if (view.entry(record.id()) == null) {
                    add(differences, index.path(record), "is here, was deleted");
                } else if (isSurplus(record)) {
                    add(differences, index.path(record), "is here twice");
                }
            });
            return new TreeState(
                    node.value(),
                    view.appliedIndex(),
                    view.digest().toString(),
                    folder.toDigest().toString(),
                    view.entries(),
                    differences);
        });
    }

    /// Whether another file of this folder holds the same entry. That passes within moments, unless a fault is the
    /// cause.
    private boolean isSurplus(IndexRecord record) {
        IndexRecord main = index.main(record.id());
        return main != null && !main.inode().equals(record.inode());
    }

    private Entry entry(IndexRecord record) {
        return new Entry(
                record.id(),
                parent(record),
                record.diskName().name(),
                record.content(),
                record.attributes(),
                record.revision(),
                record.revision(),
                false);
    }

    private EntryId parent(IndexRecord record) {
        IndexRecord directory = index.record(record.diskName().directory());
        return directory == null ? EntryId.ROOT : directory.id();
    }

    private void compare(Entry want, @Nullable RelativePath path, List<String> differences) {
        IndexRecord have = index.main(want.id());
        if (have == null) {
            add(differences, path, "is missing here");
        } else if (!have.content().equals(want.content())) {
            add(differences, path, "has an older content here");
        } else if (!parent(have).equals(want.parent())
                || !have.diskName().name().equals(want.name())) {
            add(differences, path, "has another name here");
        } else if (!have.attributes().equals(want.attributes())) {
            add(differences, path, "has another mode, time or owner here");
        } else if (path != null) {
            compareWithDisk(have, path, differences);
        }
    }

    private void compareWithDisk(IndexRecord have, RelativePath path, List<String> differences) {
        try {
            Stamp now = root.stat(path);
            if (now == null) {
                add(differences, path, "is missing on disk");
            } else if (!have.content().isDirectory() && !now.isUnchangedSince(have.stamp())) {
                add(differences, path, "was changed on disk");
            }
        } catch (IOException unreadable) {
            add(differences, path, "cannot be read: " + unreadable.getMessage());
        }
    }

    private static void add(List<String> differences, @Nullable RelativePath path, String what) {
        if (differences.size() < DIFFERENCES_MAX) {
            differences.add((path == null ? "?" : path.toString()) + " " + what);
        }
    }

    /// For a witness. Servers of older builds compare it like any other member.
    public TreeState catalogOnly() {
        return catalog.read(view -> new TreeState(
                node.value(),
                view.appliedIndex(),
                view.digest().toString(),
                view.digest().toString(),
                view.entries(),
                List.of()));
    }
}

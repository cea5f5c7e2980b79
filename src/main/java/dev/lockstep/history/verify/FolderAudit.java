package dev.lockstep.history.verify;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.TreeDigest;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Compares the catalog, the folder index and the files on disk of one node, without changing anything.
/// Thread-safe.
public final class FolderAudit {
    private static final int DIFFERENCES_MAX = 200;
    private static final int COMPARISONS_MAX = 3;
    private static final int PAGE_ENTRIES = 512;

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

    /// Compares the folder with the catalog. A commit that has not been written to the folder yet looks like a
    /// difference. If commits arrive meanwhile, the comparison therefore runs up to three times.
    ///
    /// @param isChanging tests whether a change in progress explains a difference at a path
    public TreeState tree(Predicate<RelativePath> isChanging) {
        TreeState tree = compare(isChanging);
        for (int again = 1; again < COMPARISONS_MAX && hasMovedOn(tree); again++) {
            tree = compare(isChanging);
        }
        return tree;
    }

    public TreeState tree() {
        return tree(_ -> false);
    }

    private boolean hasMovedOn(TreeState tree) {
        return !tree.differences().isEmpty() && catalog.appliedIndex() > tree.index();
    }

    private TreeState compare(Predicate<RelativePath> isChanging) {
        return catalog.walk(view -> {
            List<Problem> differences = new ArrayList<>();
            List<Entry> page = view.entriesAfter(EntryId.ROOT, PAGE_ENTRIES);
            while (!page.isEmpty() && differences.size() < DIFFERENCES_MAX) {
                compare(view, page, differences);
                page = view.entriesAfter(page.getLast().id(), PAGE_ENTRIES);
            }
            TreeDigest folder = new TreeDigest();
            index.forEach(record -> folder.add(entry(record)));
            // Search the folder index for records that are not in the catalog. If the digests are equal, there
            // are no such records.
            if (!folder.toDigest().equals(view.digest())) {
                index.forEach(record -> compare(view, record, differences));
            }
            return new TreeState(
                    node.value(),
                    view.appliedIndex(),
                    view.digest().toString(),
                    folder.toDigest().toString(),
                    view.entries(),
                    lines(differences, _ -> true),
                    lines(differences, isChanging));
        });
    }

    private static List<String> lines(List<Problem> differences, Predicate<RelativePath> isListed) {
        return differences.stream()
                .filter(one -> isListed.test(one.path()))
                .map(one -> (one.path().isRoot() ? "?" : one.path()) + " " + one.reason())
                .toList();
    }

    /// Compares one page of catalog entries with the folder. The entries usually share a few parent directories,
    /// so the path of each directory is looked up only once.
    private void compare(Catalog.View view, List<Entry> page, List<Problem> differences) {
        Map<EntryId, IndexRecord> records =
                index.mains(page.stream().map(Entry::id).toList());
        Map<EntryId, Optional<RelativePath>> directories = new HashMap<>();
        try (var _ = root.stay()) {
            for (Entry want : page) {
                RelativePath path = directories
                        .computeIfAbsent(want.parent(), parent -> Optional.ofNullable(view.path(parent)))
                        .map(directory -> directory.child(want.name()))
                        .orElse(null);
                IndexRecord have = records.get(want.id());
                // The page may be stale: the entry may have been assigned to another file on disk during the
                // read. If the entry's folder index record is missing, look it up again.
                compare(want, have == null ? index.main(want.id()) : have, path, differences);
            }
        }
    }

    private void compare(Catalog.View view, IndexRecord record, List<Problem> differences) {
        if (differences.size() >= DIFFERENCES_MAX) {
            return;
        }
        if (view.entry(record.id()) == null) {
            add(differences, index.path(record), "is still here although it was deleted");
        } else if (isSurplus(record)) {
            add(differences, index.path(record), "is here twice");
        }
    }

    /// Returns whether the folder has a second file for the same catalog entry, and the folder index treats that
    /// other file as the entry's main file. This state is normally brief, and persists only after a fault.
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

    private void compare(
            Entry want, @Nullable IndexRecord have, @Nullable RelativePath path, List<Problem> differences) {
        if (have == null) {
            add(differences, path, "is missing here");
        } else if (!have.content().equals(want.content())) {
            add(differences, path, "has outdated content here");
        } else if (!parent(have).equals(want.parent())
                || !have.diskName().name().equals(want.name())) {
            add(differences, path, "has a different path here");
        } else if (!have.attributes().equals(want.attributes())) {
            add(differences, path, "has a different mode, mtime or owner here");
        } else if (path != null) {
            compareWithDisk(have, path, differences);
        }
    }

    private void compareWithDisk(IndexRecord have, RelativePath path, List<Problem> differences) {
        try {
            Stamp now = root.stat(path);
            if (now == null) {
                add(differences, path, "is missing on disk");
            } else if (!have.content().isDirectory()
                    && have.kind().isContentInFile()
                    && !now.isUnchangedSince(have.stamp())) {
                add(differences, path, "was changed on disk");
            }
        } catch (IOException unreadable) {
            add(differences, path, "cannot be read: " + unreadable.getMessage());
        }
    }

    private static void add(List<Problem> differences, @Nullable RelativePath path, String what) {
        if (differences.size() < DIFFERENCES_MAX) {
            differences.add(new Problem(path == null ? RelativePath.ROOT : path, what));
        }
    }

    /// Returns the state of a witness, which has a catalog but no folder.
    public TreeState catalogOnly() {
        return catalog.read(view -> new TreeState(
                node.value(),
                view.appliedIndex(),
                view.digest().toString(),
                view.digest().toString(),
                view.entries(),
                List.of(),
                List.of()));
    }
}

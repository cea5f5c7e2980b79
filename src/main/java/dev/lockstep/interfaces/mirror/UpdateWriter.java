package dev.lockstep.interfaces.mirror;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.folder.Renames;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Carries out the operations of one [UpdatePlan]. Operation number N builds its entries at `build/N`. When all
/// are durable, `build` is renamed to `swap`, and each operation exchanges `swap/N` with its path in the copy.
final class UpdateWriter {
    private static final RelativePath BUILD = RelativePath.of("build");

    private final MirrorDisk disk;
    private final MirrorDownloads downloads;
    private final SkippedPaths skipped;
    private final List<UpdatePlan.PathOperation> operations;
    private final Map<RelativePath, Long> stamps = new HashMap<>();
    private final Set<RelativePath> omitted = new HashSet<>();

    UpdateWriter(
            MirrorDisk disk,
            MirrorDownloads downloads,
            SkippedPaths skipped,
            List<UpdatePlan.PathOperation> operations) {
        this.disk = disk;
        this.downloads = downloads;
        this.skipped = skipped;
        this.operations = operations;
    }

    /// Downloads and builds all new entries. The copy is not changed.
    void build(long index) throws IOException {
        downloads.salvage(BUILD, _ -> true);
        disk.deletePrivate(BUILD);
        Map<RelativePath, MirrorEntry> files = new LinkedHashMap<>();
        operations.stream()
                .filter(operation -> !operation.isInPlace())
                .forEach(operation -> operation.subtree().forEach((path, entry) -> {
                    if (entry.content() instanceof Content.File) {
                        files.put(path, entry);
                    }
                }));
        downloads.fetch(files, index);
        disk.createPrivate(BUILD);
        List<RelativePath> built = new ArrayList<>();
        for (int number = 0; number < operations.size(); number++) {
            UpdatePlan.PathOperation operation = operations.get(number);
            for (Map.Entry<RelativePath, MirrorEntry> one : operation.subtree().entrySet()) {
                RelativePath path = one.getKey();
                if (!operation.isInPlace() && !TreeUpdate.isWithin(path, omitted)) {
                    built.add(slot(BUILD, number).resolve(path.relativeTo(operation.path())));
                    build(path, one.getValue(), built.getLast());
                    if (omitted.contains(path)) {
                        built.removeLast();
                    }
                }
            }
        }
        MirrorDisk.sync(disk.state(), built);
    }

    private void build(RelativePath path, MirrorEntry entry, RelativePath target) throws IOException {
        try {
            switch (entry.content()) {
                case Content.File file -> downloads.take(file, target);
                case Content.Directory() -> disk.state().mkdir(target, entry.mode());
                case Content.Symlink(Bytes link) -> symlink(link, target);
            }
        } catch (FolderException failure) {
            skipped.skipOrThrow(path, entry, failure);
            omitted.add(path);
            return;
        }
        stamps.put(path, MirrorEntry.stampOf(setAttributes(disk.state(), target, entry)));
    }

    private void symlink(Bytes link, RelativePath target) throws FolderException {
        try {
            disk.state().symlink(link, target);
        } catch (FolderException failure) {
            // According to symlink(2), EPERM means that the file system has no symlinks.
            throw failure.errno() == Errno.PERMISSION
                    ? FolderException.of(Errno.UNSUPPORTED, "create", target)
                    : failure;
        }
    }

    private static Stamp setAttributes(FolderRoot root, RelativePath path, MirrorEntry entry) throws IOException {
        try {
            if (!entry.isDirectory()) {
                root.setMtime(path, entry.mtimeNanos());
            }
            if (!(entry.content() instanceof Content.Symlink)) {
                root.chmod(path, entry.mode());
            }
        } catch (FolderException failure) {
            // File systems such as FAT have no modes.
            failure.rethrowUnless(Errno.PERMISSION, Errno.UNSUPPORTED);
        }
        return existing(root, path);
    }

    /// Performs all operations durably. Whatever they replace or remove is left in [ReplacedFiles#SWAP].
    ///
    /// @return the stamps of the placed entries
    Map<RelativePath, Long> place() throws IOException {
        disk.state().rename(BUILD, disk.state(), ReplacedFiles.SWAP, RenameMode.REPLACE);
        disk.state().fsyncDirectory(RelativePath.ROOT);
        Set<RelativePath> changed = new LinkedHashSet<>();
        for (int number = 0; number < operations.size(); number++) {
            UpdatePlan.PathOperation operation = operations.get(number);
            if (!TreeUpdate.isWithin(operation.path(), omitted)) {
                place(operation, slot(ReplacedFiles.SWAP, number));
                changed.add(
                        operation.isInPlace()
                                ? operation.path()
                                : operation.path().parent());
            }
        }
        MirrorDisk.sync(disk.folder(), changed);
        stamps.keySet().removeIf(path -> TreeUpdate.isWithin(path, omitted));
        return stamps;
    }

    private void place(UpdatePlan.PathOperation operation, RelativePath slot) throws IOException {
        RelativePath path = operation.path();
        MirrorEntry entry = operation.subtree().get(path);
        if (entry == null) {
            remove(path, slot);
        } else if (operation.isInPlace()) {
            Stamp found = setAttributes(disk.folder(), path, entry);
            if (entry.isDirectory() || disk.has(path, found, entry.content())) {
                stamps.put(path, MirrorEntry.stampOf(found));
            }
        } else {
            Stamp built = existing(disk.state(), slot);
            try {
                moveIn(slot, path, operation.effect() == UpdatePlan.Effect.REPLACE);
            } catch (FolderException failure) {
                if (operation.effect() == UpdatePlan.Effect.REPLACE || disk.find(path.parent()) == null) {
                    // The name is not the cause. A program may have changed the copy, so the update is planned again.
                    throw failure;
                }
                skipped.skipOrThrow(path, entry, failure);
                omitted.add(path);
                return;
            }
            // A rename changes the ctime. If anything else has changed, a program has already modified the file.
            Stamp now = disk.folder().stat(path);
            if (now != null
                    && now.sizeBytes() == built.sizeBytes()
                    && now.attributes().equals(built.attributes())) {
                stamps.put(path, MirrorEntry.stampOf(now));
            }
        }
    }

    private void remove(RelativePath path, RelativePath slot) throws IOException {
        try {
            disk.folder().rename(path, disk.state(), slot, RenameMode.REPLACE);
        } catch (FolderException failure) {
            switch (failure.errno()) {
                case NOT_FOUND -> {}
                case PERMISSION, BUSY -> skipped.reportUnremovable(path, failure);
                default -> throw failure;
            }
        }
    }

    private void moveIn(RelativePath slot, RelativePath path, boolean replaces) throws IOException {
        Location shown = new Location(disk.folder(), path, true);
        Location hidden = new Location(disk.state(), slot, false);
        if (replaces) {
            Location between = hidden.directory().child(Name.of(slot.name() + ".old"));
            Renames.exchange(shown, hidden, () -> between, (old, _) -> Renames.toFree(old, shown));
        } else {
            boolean _ = Renames.toFree(hidden, shown);
        }
    }

    private static Stamp existing(FolderRoot root, RelativePath path) throws FolderException {
        return Optional.ofNullable(root.stat(path))
                .orElseThrow(() -> FolderException.of(Errno.NOT_FOUND, "stat", path));
    }

    private static RelativePath slot(RelativePath directory, int number) {
        return directory.child(Name.of(Integer.toString(number)));
    }
}

package dev.lockstep.interfaces.mirror;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.RenameMode;
import dev.lockstep.disk.folder.Renames;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Disposes of the entries that an update has taken out of the copy. A file is deleted only if it has bytes that
/// came from the server. Every other file is a local change, and is moved to `kept/TIME/PATH`. An excluded file
/// returns to the copy if its directory was only replaced.
///
/// Files are examined after they have left the copy, so a write just before the replacement is not missed.
final class ReplacedFiles {
    static final RelativePath SWAP = RelativePath.of("swap");
    static final RelativePath KEPT = RelativePath.of("kept");

    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH.mm.ss").withZone(ZoneOffset.UTC);

    private final MirrorDisk disk;
    private final MirrorState state;
    private final Instant now;
    /// The directory that contains [#KEPT].
    private final FolderRoot keeping;

    private @Nullable RelativePath directory;
    private RelativePath first = RelativePath.ROOT;
    private int count;

    ReplacedFiles(MirrorDisk disk, MirrorState state, Instant now) {
        this.disk = disk;
        this.state = state;
        this.now = now;
        this.keeping = disk.hidden().map(HiddenState::top).orElse(disk.state());
    }

    /// Durably removes [#SWAP], and returns a message if it contained local changes.
    Optional<String> dispose() throws IOException {
        if (disk.state().stat(SWAP) == null) {
            return Optional.empty();
        }
        for (Name slot : MirrorDisk.names(disk.state(), SWAP)) {
            dispose(SWAP.child(slot), state.pathOfSlot(slot));
        }
        disk.state().rmdir(SWAP);
        if (directory == null) {
            disk.state().fsyncDirectory(RelativePath.ROOT);
            return Optional.empty();
        }
        disk.state().syncfs();
        return Optional.of(
                "warning: the local version of " + first + (count == 1 ? " was" : " and " + (count - 1) + " more were")
                        + " moved to " + keeping.location().resolve(directory.toString()));
    }

    /// @param path the path that the entry had in the copy
    private void dispose(RelativePath stored, RelativePath path) throws IOException {
        Stamp found = disk.state().stat(stored);
        if (disk.isExcluded(path, found) && returnToCopy(stored, path)) {
            return;
        }
        if (found != null && found.kind() == Kind.DIRECTORY) {
            disposeDirectory(stored, path);
        } else if (found != null
                && !isBeingWritten(stored)
                && MirrorDisk.content(disk.state(), stored, found)
                        .filter(content -> state.isFromServer(path, content))
                        .isPresent()) {
            disk.state().unlink(stored);
        } else if (found != null) {
            keep(stored, path);
        }
    }

    private boolean returnToCopy(RelativePath stored, RelativePath path) throws IOException {
        try {
            boolean _ =
                    Renames.toFree(new Location(disk.state(), stored, false), new Location(disk.folder(), path, true));
        } catch (FolderException noSuchDirectory) {
            return false;
        }
        disk.folder().fsyncDirectory(path.parent());
        return true;
    }

    private void disposeDirectory(RelativePath stored, RelativePath path) throws IOException {
        try {
            for (Name name : MirrorDisk.names(disk.state(), stored)) {
                dispose(stored.child(name), path.child(name));
            }
            disk.state().rmdir(stored);
        } catch (FolderException failure) {
            failure.rethrowUnless(Errno.PERMISSION);
            // The directory contains entries of another user, so it can only be moved as a whole.
            keep(stored, path);
        }
    }

    private boolean isBeingWritten(RelativePath stored) {
        try (FileHandle file = disk.state().openRead(stored)) {
            return file.hasOpenWriters();
        } catch (FolderException unknown) {
            return false;
        }
    }

    private void keep(RelativePath stored, RelativePath path) throws IOException {
        RelativePath into = directory;
        if (into == null || keeping.stat(into.resolve(path)) != null) {
            into = unusedDirectory();
        }
        MirrorDisk.createPrivate(keeping, into.resolve(path).parent());
        directory = into;
        disk.state().rename(stored, keeping, into.resolve(path), RenameMode.REPLACE);
        first = count++ == 0 ? path : first;
    }

    private RelativePath unusedDirectory() throws IOException {
        if (disk.hidden().isPresent()) {
            return disk.hidden().get().newKeptDirectory(TIME.format(now));
        }
        for (int number = 1; ; number++) {
            RelativePath unused = KEPT.child(Name.of(TIME.format(now) + (number == 1 ? "" : "-" + number)));
            if (disk.state().stat(unused) == null) {
                return unused;
            }
        }
    }
}

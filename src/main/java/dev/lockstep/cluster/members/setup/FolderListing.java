package dev.lockstep.cluster.members.setup;

import com.google.protobuf.ByteString;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.members.FolderMarker;
import dev.lockstep.disk.content.read.FileDigests;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.DirectoryItem;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/// Lists the files, directories and symlinks in a folder, without writing anything to disk.
final class FolderListing {
    private final FolderRoot folder;

    @FunctionalInterface
    interface Taker {
        void take(RelativePath path, Wire.Content content) throws IOException, InterruptedException;
    }

    FolderListing(FolderRoot folder) {
        this.folder = folder;
    }

    /// Passes every entry to `taker`. A directory is passed before its contents. FIFOs, sockets, devices and the
    /// folder marker are skipped, as are files that vanish during the listing.
    void forEach(Taker taker) throws IOException, InterruptedException {
        Deque<RelativePath> directories = new ArrayDeque<>();
        directories.add(RelativePath.ROOT);
        while (!directories.isEmpty()) {
            RelativePath directory = directories.pop();
            for (DirectoryItem item : folder.list(directory)) {
                boolean isMarker = directory.isRoot() && item.rawName().toUtf8().equals(FolderMarker.NAME);
                if (item.isNameable() && !isMarker) {
                    RelativePath path = directory.child(item.name());
                    Stamp stamp = folder.stat(path);
                    Wire.Content content = stamp == null ? null : content(path, stamp);
                    if (content != null) {
                        taker.take(path, content);
                        if (content.hasDirectory()) {
                            directories.push(path);
                        }
                    }
                }
            }
        }
    }

    private Wire.@Nullable Content content(RelativePath path, Stamp stamp) throws IOException {
        return switch (stamp.kind()) {
            case FILE -> {
                try (FileHandle file = folder.openRead(path)) {
                    ByteString digest = Messages.share(
                            FileDigests.of(file, stamp.sizeBytes()).bytes());
                    yield Wire.Content.newBuilder()
                            .setFile(Wire.File.newBuilder().setDigest(digest).setSizeBytes(stamp.sizeBytes()))
                            .build();
                }
            }
            case DIRECTORY ->
                Wire.Content.newBuilder().setDirectory(ByteString.EMPTY).build();
            case SYMLINK ->
                Wire.Content.newBuilder()
                        .setLinkTarget(Messages.share(folder.readlink(path)))
                        .build();
            case SPECIAL -> null;
        };
    }
}

package dev.lockstep.interfaces.mirror;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.util.stream.LongStream;

/// A file, directory or symlink that a mirror should have.
///
/// @param id identifies the entry across renames
/// @param mode the permission bits of the copy. The owner may always read a file and modify a directory, because
///     the mirror could not update them otherwise
/// @param changed the commit that last changed the entry
/// @param stamp the [#stampOf] the file when its content was last verified, or [#UNVERIFIED]
public record MirrorEntry(long id, Content content, int mode, long mtimeNanos, Revision changed, long stamp) {
    public static final long UNVERIFIED = 0;

    public MirrorEntry {
        if (content instanceof Content.Symlink(Bytes target) && target.size() == 0) {
            throw new IllegalArgumentException("a symlink has no target");
        }
        mode = (mode & Attributes.MODE_MASK) | (content.isDirectory() ? 0700 : 0400);
    }

    boolean isDirectory() {
        return content.isDirectory();
    }

    /// Returns whether some users may not read the entry.
    boolean isPrivate() {
        int needed = isDirectory() ? 0055 : 0044;
        return (mode & needed) != needed;
    }

    MirrorEntry withStamp(long newStamp) {
        return new MirrorEntry(id, content, mode, mtimeNanos, changed, newStamp);
    }

    /// Hashes the stat data that changes whenever a program modifies or replaces a file.
    static long stampOf(Stamp file) {
        return LongStream.of(file.inode(), file.sizeBytes(), file.mtimeNanos(), file.ctimeNanos(), file.mode())
                .reduce(1, (hash, field) -> Long.rotateLeft((hash ^ field) * 0x9E3779B97F4A7C15L, 29));
    }
}

package dev.lockstep.disk.state;

import dev.lockstep.base.model.Bytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/// Writes small files atomically, so that a reader never sees a partial file. Stateless.
public class DurableFiles {
    static final String PRIVATE = "rw-------";
    private static final String OWNER = "unix:uid,gid";

    /// Replaces a file atomically, and makes it durable. The message of any exception names the file.
    ///
    /// @param target the file to write; the bytes are first written to `<name>.new` in the same directory
    public void write(Path target, Bytes bytes) throws IOException {
        Path staged = target.resolveSibling(target.getFileName() + ".new");
        stage(staged, bytes, PRIVATE);
        place(staged, target);
    }

    /// Like [#write], but without fsync. A power loss may leave the old file or an empty file.
    public void writeWithoutSync(Path target, Bytes bytes) throws IOException {
        Path staged = Files.write(target.resolveSibling(target.getFileName() + ".new"), bytes.unsafeArray());
        Files.move(staged, target, StandardCopyOption.ATOMIC_MOVE);
    }

    /// Like [#write], for a file that belongs to the administrator. Preserves the file's owner, its mode and any
    /// symlink to it.
    ///
    /// @return false if the file cannot be replaced and was left unchanged. This happens if the file is a mount
    ///     point, if the parent directory is not writable, or if the file's owner cannot be preserved
    public boolean tryRewrite(Path file, Bytes bytes) throws IOException {
        boolean exists = Files.exists(file);
        Path target = exists ? file.toRealPath() : file.toAbsolutePath();
        if (Files.isSymbolicLink(target) || !Files.isWritable(Objects.requireNonNull(target.getParent()))) {
            return false;
        }
        Path staged = target.resolveSibling(target.getFileName() + ".lockstep");
        try {
            if (exists) {
                Files.copy(target, staged, StandardCopyOption.COPY_ATTRIBUTES, StandardCopyOption.REPLACE_EXISTING);
                if (!Files.readAttributes(staged, OWNER).equals(Files.readAttributes(target, OWNER))) {
                    return false;
                }
            }
            overwrite(staged, bytes);
            try {
                Files.move(staged, target, StandardCopyOption.ATOMIC_MOVE);
            } catch (FileSystemException mountPoint) {
                return false;
            }
            sync(target.resolveSibling(""));
            return true;
        } finally {
            Files.deleteIfExists(staged);
        }
    }

    /// Overwrites an existing file in place, and makes its content durable. Unlike with [#stage], the file keeps
    /// its attributes and never disappears temporarily.
    public void overwrite(Path staged, Bytes bytes) throws IOException {
        try (FileChannel out = FileChannel.open(
                staged, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.WRITE)) {
            write(out, bytes);
        } catch (IOException failed) {
            throw named("write", staged, failed);
        }
    }

    /// Creates or replaces a file, and makes its content durable. The directory is not synced, so the name is not
    /// yet durable.
    public void stage(Path staged, Bytes bytes, String permissions) throws IOException {
        try {
            Files.deleteIfExists(staged);
            try (FileChannel out = FileChannel.open(staged, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
                Files.setPosixFilePermissions(staged, PosixFilePermissions.fromString(permissions));
                write(out, bytes);
            }
        } catch (IOException failed) {
            throw named("write", staged, failed);
        }
    }

    static void write(FileChannel out, Bytes bytes) throws IOException {
        for (ByteBuffer rest = bytes.buffer(); rest.hasRemaining(); ) {
            out.write(rest);
        }
        out.force(true);
    }

    /// Renames a staged file over its target, and makes the rename durable.
    public void place(Path staged, Path target) throws IOException {
        try {
            Files.move(staged, target, StandardCopyOption.ATOMIC_MOVE);
            sync(Objects.requireNonNull(target.toAbsolutePath().getParent()));
        } catch (IOException failed) {
            throw named("write", target, failed);
        }
    }

    /// Calls fsync, which makes the content of a file or the names in a directory durable.
    public void sync(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    /// Adds the operation and the path to the message of an exception, because the JDK omits them for some errors.
    static IOException named(String operation, Path path, IOException failed) {
        String reason = String.valueOf(failed.getMessage());
        if (failed instanceof FileSystemException known) {
            reason = known.getReason() == null ? known.getClass().getSimpleName() : known.getReason();
        }
        return new IOException("cannot " + operation + " " + path + ": " + reason, failed);
    }

    /// Returns the entries whose names begin with `prefix`. A missing directory has no entries.
    public static List<Path> list(Path directory, String prefix) throws IOException {
        try (Stream<Path> all = Files.isDirectory(directory) ? Files.list(directory) : Stream.empty()) {
            return all.filter(one -> one.getFileName().toString().startsWith(prefix))
                    .toList();
        }
    }

    /// Removes a directory with everything in it, if it exists. The removal is not synced.
    public static void removeTree(Path top) throws IOException {
        if (Files.exists(top)) {
            try (Stream<Path> all = Files.walk(top)) {
                for (Path one : all.sorted(Comparator.reverseOrder()).toList()) {
                    Files.deleteIfExists(one);
                }
            }
        }
    }
}

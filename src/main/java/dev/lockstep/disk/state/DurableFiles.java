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
import java.util.Objects;

/// Writes small files that appear whole or not at all. Stateless.
public class DurableFiles {
    static final String PRIVATE = "rw-------";
    private static final String OWNER = "unix:uid,gid";

    /// Durable on return. An exception names the file.
    ///
    /// @param target staged beside it as `<name>.new`
    public void write(Path target, Bytes bytes) throws IOException {
        Path staged = target.resolveSibling(target.getFileName() + ".new");
        stage(staged, bytes, PRIVATE);
        place(staged, target);
    }

    /// Like [#write], without waiting for the disk: a power loss may leave the old file, or an empty one.
    public void writeWithoutSync(Path target, Bytes bytes) throws IOException {
        Path staged = Files.write(target.resolveSibling(target.getFileName() + ".new"), bytes.unsafeArray());
        Files.move(staged, target, StandardCopyOption.ATOMIC_MOVE);
    }

    /// Like [#write], for a file of the administrator: its owner, its mode and a symlink to it stay.
    ///
    /// @return false, and nothing has changed, if no other file can replace it: it is a mount point, or this
    ///     process may not write to its directory or give a file its owner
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

    /// Like [#stage], in place: a file that exists keeps its name and its attributes throughout.
    public void overwrite(Path staged, Bytes bytes) throws IOException {
        try (FileChannel out = FileChannel.open(
                staged, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.WRITE)) {
            write(out, bytes);
        } catch (IOException failed) {
            throw named("write", staged, failed);
        }
    }

    /// Creates or replaces a file. Its bytes are durable on return, its name is not.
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

    /// Renames a staged file to its target, which is replaced. Durable on return.
    public void place(Path staged, Path target) throws IOException {
        try {
            Files.move(staged, target, StandardCopyOption.ATOMIC_MOVE);
            sync(Objects.requireNonNull(target.toAbsolutePath().getParent()));
        } catch (IOException failed) {
            throw named("write", target, failed);
        }
    }

    /// Makes the bytes of a file durable, or the names in a directory.
    public void sync(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }

    /// Adds operation and path to the message of an exception; the JDK omits them for some causes.
    static IOException named(String operation, Path path, IOException failed) {
        String reason = String.valueOf(failed.getMessage());
        if (failed instanceof FileSystemException known) {
            reason = known.getReason() == null ? known.getClass().getSimpleName() : known.getReason();
        }
        return new IOException("cannot " + operation + " " + path + ": " + reason, failed);
    }
}

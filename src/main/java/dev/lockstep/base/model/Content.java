package dev.lockstep.base.model;

import org.jspecify.annotations.Nullable;

/// The type and content of an entry: a file with its digest and size, a directory, or a symlink with its target.
public sealed interface Content {
    /// A regular file.
    ///
    /// @param digest the digest of the whole file content
    record File(Digest digest, long sizeBytes) implements Content {
        public File {
            if (sizeBytes < 0) {
                throw new IllegalArgumentException("negative size: " + sizeBytes);
            }
        }

        /// Overridden for speed. The `equals` method that Java generates for records is slow under the C1 compiler.
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof File that && sizeBytes == that.sizeBytes && digest.equals(that.digest);
        }

        @Override
        public int hashCode() {
            return digest.hashCode();
        }
    }

    /// A directory. Its children are separate entries.
    record Directory() implements Content {}

    /// A symbolic link, which is replicated as a link and never followed.
    ///
    /// @param target the target exactly as the link stores it, 1 to 4095 bytes
    record Symlink(Bytes target) implements Content {}

    default boolean isDirectory() {
        return this instanceof Directory;
    }

    /// Returns the size of a file, or 0 for a directory or a symlink.
    default long fileBytes() {
        return this instanceof File file ? file.sizeBytes() : 0;
    }

    /// Returns how many bytes of file data are embedded in the Raft log. The result is the file size for a small
    /// file. It is 0 for a large file, a directory or a symlink.
    default int inlineBytes() {
        return this instanceof File(Digest _, long sizeBytes) && sizeBytes <= Limits.INLINE_BYTES_MAX
                ? (int) sizeBytes
                : 0;
    }
}

package dev.lockstep.base.model;

import org.jspecify.annotations.Nullable;

/// The type of an entry (file, directory or symlink), together with the data that identifies its content.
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

        /// Written by hand because the generated method is slow. The package description explains why.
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

    /// Returns the number of content bytes that a change carries in the log: the size of a small file, and 0
    /// otherwise.
    default int inlineBytes() {
        return this instanceof File(Digest _, long sizeBytes) && sizeBytes <= Limits.INLINE_BYTES_MAX
                ? (int) sizeBytes
                : 0;
    }
}

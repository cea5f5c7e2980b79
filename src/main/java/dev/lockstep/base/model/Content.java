package dev.lockstep.base.model;

import org.jspecify.annotations.Nullable;

/// The kind of an entry, with its content.
public sealed interface Content {
    /// A regular file.
    ///
    /// @param digest of the whole content
    record File(Digest digest, long sizeBytes) implements Content {
        public File {
            if (sizeBytes < 0) {
                throw new IllegalArgumentException("negative size: " + sizeBytes);
            }
        }

        /// Written by hand for speed, see the package.
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof File that && sizeBytes == that.sizeBytes && digest.equals(that.digest);
        }

        @Override
        public int hashCode() {
            return digest.hashCode();
        }
    }

    /// A directory. Its children are entries of their own.
    record Directory() implements Content {}

    /// A symbolic link, replicated as a link and never followed.
    ///
    /// @param target as it is stored in the link, 1 to 4095 bytes
    record Symlink(Bytes target) implements Content {}

    default boolean isDirectory() {
        return this instanceof Directory;
    }

    /// Bytes that travel in the log with a change to this content.
    default int inlineBytes() {
        return this instanceof File(Digest _, long sizeBytes) && sizeBytes <= Limits.INLINE_BYTES_MAX
                ? (int) sizeBytes
                : 0;
    }
}

package dev.lockstep.history.erase;

import java.util.List;

/// The effect that an erasure would have, as the API returns it.
///
/// @param now the log index at which the erasure was planned
/// @param until versions that were superseded up to this log index are erased
/// @param files the number of files and symlinks that lose versions
/// @param bytes the total size of the erased versions
/// @param some the paths of the first few files that lose versions
/// @param current the number of current files at or below the path, which are not erased
/// @param shared a few other paths that keep the same file content as an erased version, in a current or an old
///     version
/// @param hasMoreShared whether more such paths exist than `shared` lists
/// @param otherReleases the first corresponding paths in other releases, if the path belongs to a published directory
/// @param related the first conflict copies and editors' files next to the path, which are not erased
/// @param withOldAttributes the first existing directories that keep former extended attributes
public record ErasurePlan(
        long now,
        long until,
        long files,
        long versions,
        long bytes,
        List<String> some,
        long current,
        List<String> shared,
        boolean hasMoreShared,
        List<String> otherReleases,
        List<String> related,
        List<String> withOldAttributes) {
    public static final int SOME_MAX = 10;

    public ErasurePlan {
        some = List.copyOf(some);
        shared = List.copyOf(shared);
        otherReleases = List.copyOf(otherReleases);
        related = List.copyOf(related);
        withOldAttributes = List.copyOf(withOldAttributes);
    }
}

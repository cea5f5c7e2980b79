package dev.lockstep.disk.content;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.Revision;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Optional;

/// The temporary name of a file that is being moved between the folder and the state directory. The name includes
/// the digests of the old and the new content. After a crash, the node can therefore tell whether the file is the
/// new revision, the replaced revision or a local edit.
///
/// @param base the revision that is in the folder, or [Revision#NONE] if there is none
/// @param expected the fingerprint (see [#print]) of the content of `base`, or [#NOTHING] if there is no old
///     content or the old content does not matter
/// @param revision the revision to be written to the folder, or [Revision#NONE] if there is none
/// @param placed the fingerprint of the content of `revision`, or [#NOTHING] if there is none
/// @param unique makes this name different from all earlier names
public record StagedName(
        Use use, EntryId entry, Revision base, String expected, Revision revision, String placed, Unique unique) {
    public static final String NOTHING = "n";

    private static final int RADIX = Character.MAX_RADIX;
    private static final int PARTS = 7;
    private static final int LENGTH_MAX = 225;

    public enum Use {
        /// The file holds a new revision that is about to be moved into the folder. If the file is atomically
        /// swapped with an existing file, the replaced file then has this temporary name.
        PLACE,
        /// The file holds the content of a deleted entry.
        GONE,
        /// The file is the only copy of a local edit that the cluster has not yet accepted or refused.
        EDIT
    }

    /// The part of a name that makes it unique.
    ///
    /// @param incarnation a counter that increases with every start of the node
    /// @param count a counter that increases with every name that the node generates after its start
    public record Unique(long incarnation, long count) {}

    public static StagedName place(
            EntryId entry, Revision base, String expected, Revision revision, String placed, Unique unique) {
        return new StagedName(Use.PLACE, entry, base, expected, revision, placed, unique);
    }

    public static StagedName gone(EntryId entry, Revision base, String expected, Unique unique) {
        return new StagedName(Use.GONE, entry, base, expected, Revision.NONE, NOTHING, unique);
    }

    /// Returns whether this is the temporary name of a new file, as opposed to a replacement for an existing
    /// file. This check is much faster than [#parse].
    public static boolean isOfNewEntry(Name name) {
        String text = new String(name.bytes().unsafeArray(), StandardCharsets.ISO_8859_1);
        return text.startsWith("place-")
                && text.startsWith("-0.0-" + NOTHING + "-", text.indexOf('-', "place-".length()));
    }

    /// Returns whether the name belongs to the file of a deleted entry. This is much faster than [#parse].
    public static boolean isOfDeletedEntry(Name name) {
        return new String(name.bytes().unsafeArray(), StandardCharsets.ISO_8859_1).startsWith("gone-");
    }

    StagedName with(Unique other) {
        return new StagedName(use, entry, base, expected, revision, placed, other);
    }

    /// Returns the text that identifies an entry's content in a temporary name (its fingerprint). The text is one
    /// letter for the file type, followed by the digest. A directory has no digest.
    public static String print(Content content) {
        return switch (content) {
            case Content.File(Digest digest, long _) -> "f" + digest;
            case Content.Symlink(Bytes target) -> "s" + Digest.of(target);
            case Content.Directory() -> "d";
        };
    }

    public Name toName() {
        StringBuilder name = new StringBuilder(LENGTH_MAX).append(use.name().toLowerCase(Locale.ROOT));
        name.append('-').append(text(entry.value())).append('-');
        append(base.logIndex(), base.position(), name)
                .append('-')
                .append(expected)
                .append('-');
        append(revision.logIndex(), revision.position(), name)
                .append('-')
                .append(placed)
                .append('-');
        return Name.of(append(unique.incarnation(), unique.count(), name).toString());
    }

    private static StringBuilder append(long first, long second, StringBuilder name) {
        return name.append(text(first)).append('.').append(text(second));
    }

    private static String text(long number) {
        return Long.toString(number, RADIX);
    }

    /// Parses a file name. Returns an empty result if the name does not have the format of [#toName].
    public static Optional<StagedName> parse(Name name) {
        String[] parts = name.bytes().toUtf8().split("-", -1);
        if (parts.length != PARTS) {
            return Optional.empty();
        }
        try {
            int dot = parts[6].indexOf('.');
            Unique unique = new Unique(
                    Long.parseLong(parts[6].substring(0, Math.max(0, dot)), RADIX),
                    Long.parseLong(parts[6].substring(dot + 1), RADIX));
            return Optional.of(new StagedName(
                    Use.valueOf(parts[0].toUpperCase(Locale.ROOT)),
                    new EntryId(Long.parseLong(parts[1], RADIX)),
                    revision(parts[2]),
                    parts[3],
                    revision(parts[4]),
                    parts[5],
                    unique));
        } catch (IllegalArgumentException foreign) {
            return Optional.empty();
        }
    }

    private static Revision revision(String text) {
        int dot = text.indexOf('.');
        return new Revision(
                Long.parseLong(text.substring(0, Math.max(0, dot)), RADIX),
                Integer.parseInt(text.substring(dot + 1), RADIX));
    }
}

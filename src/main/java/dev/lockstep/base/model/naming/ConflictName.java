package dev.lockstep.base.model.naming;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.NodeId;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Builds and parses the names of conflict copies, in every [ConflictForm]. A copy's name is the original name
/// with a *mark*, such as ` (conflict node1 1a2b3c4d)`. An existing mark is replaced, so that names do not keep
/// growing.
///
/// Each form has its own mark, so the original name follows from the copy's name alone, even after its directory
/// was renamed. For example, the word `hidden` tells a copy of `shop.conf` from a copy of `.shop.conf`.
///
/// Each character of the strings in this class represents one byte of a name.
///
/// @param contested the name that is already in use
/// @param node the node that proposed the conflicting change
/// @param fingerprint a digest that gives different file contents different conflict names
public record ConflictName(Name contested, ConflictForm form, NodeId node, Digest fingerprint) {
    private static final int FINGERPRINT_DIGITS = 8;
    /// The maximum length of a file name extension. A longer suffix is treated as part of the base name.
    private static final int EXTENSION_BYTES_MAX = 16;
    /// Git appends `.lock` to the name of a ref when it packs or deletes the ref.
    private static final int REF_BYTES_MAX = Name.BYTES_MAX - ".lock".length();
    /// A shortened name can be a few bytes below its limit, because it does not end inside a character.
    private static final int SHORTENED_BYTES_MIN = REF_BYTES_MAX - 4;

    private static final String BEGINNING = " (conflict ";
    private static final String REF_BEGINNING = ".conflict-";
    private static final String OPEN_MARK = " \\(conflict [a-z0-9][a-z0-9._-]{0,62} [0-9a-f]{8}(?: [0-9]{1,19})?";
    private static final Pattern MARK = Pattern.compile(OPEN_MARK + "\\)$");
    private static final Pattern HIDDEN =
            Pattern.compile("\\.(.+)" + OPEN_MARK + " hidden\\)(\\.[^. ()]*)?", Pattern.DOTALL);
    private static final Pattern REF =
            Pattern.compile("(.+)\\.conflict-[a-z0-9][a-z0-9_-]{0,62}-[0-9a-f]{8}(?:-[0-9]{1,19})?~?", Pattern.DOTALL);
    private static final Pattern EXTENSION = Pattern.compile("(?<=.)\\.[^. ()]*$", Pattern.DOTALL);

    /// The text before and after the mark of a name.
    private record Parts(String stem, String extension) {
        private String whole() {
            return stem + extension;
        }
    }

    // --- building ---

    /// @param attempt 1 for the name without a number; 2 or higher for a name with that number
    public Name name(long attempt) {
        String digits = fingerprint.toString().substring(2, 2 + FINGERPRINT_DIGITS);
        String details = node + " " + digits + (attempt == 1 ? "" : " " + attempt);
        return marked(
                contested,
                form,
                switch (form) {
                    case ORDINARY -> BEGINNING + details + ")";
                    case HIDDEN -> BEGINNING + details + " hidden)";
                    case REF -> REF_BEGINNING + forRef(details);
                    case BACKUP -> REF_BEGINNING + forRef(details) + "~";
                });
    }

    /// Returns the name under which a copy stays next to its original once the conflict is resolved, such as
    /// `notes (web2).txt`, `.shop (web2).conf` or `main-web2`.
    ///
    /// @param node the name of the node that proposed the copy
    /// @param attempt as for [#name]
    public static Name kept(Name original, ConflictForm form, String node, long attempt) {
        String details = node + (attempt == 1 ? "" : " " + attempt);
        return marked(
                original,
                form,
                switch (form) {
                    case ORDINARY, HIDDEN -> " (" + details + ")";
                    case REF -> "-" + forRef(details);
                    case BACKUP -> "-" + forRef(details) + "~";
                });
    }

    /// A ref may neither contain a space or `..`, nor end with `.` or `.lock`.
    private static String forRef(String details) {
        return details.replace(' ', '-').replace('.', '_');
    }

    private static Name marked(Name name, ConflictForm form, String mark) {
        Parts parts = parts(name, form);
        String end = mark + parts.extension();
        int bytesMax = form == ConflictForm.REF ? REF_BYTES_MAX : Name.BYTES_MAX;
        String stem = cut(parts.stem(), bytesMax - end.length(), name.isUtf8());
        boolean isDotDoubled = form == ConflictForm.REF && stem.endsWith(".");
        return new Name(bytes(stem.substring(0, stem.length() - (isDotDoubled ? 1 : 0)) + end));
    }

    /// Returns the text around the mark in the copies of a name.
    private static Parts parts(Name name, ConflictForm form) {
        return switch (form) {
            // Log formats 1 to 7 have only this form, so it must not remove the marks of the other forms.
            case ORDINARY -> withoutOrdinaryMark(latin(name));
            case HIDDEN -> {
                Parts visible = split(wanted(name));
                yield new Parts("." + visible.stem(), visible.extension());
            }
            case REF, BACKUP -> new Parts(wanted(name), "");
        };
    }

    private static String cut(String stem, int bytesMax, boolean isUtf8) {
        if (stem.length() <= bytesMax) {
            return stem;
        }
        int end = bytesMax;
        // A byte of the form 10xxxxxx continues a UTF-8 character, which must not be split.
        while (isUtf8 && end > 0 && (stem.charAt(end) & 0xc0) == 0x80) {
            end--;
        }
        return stem.substring(0, end);
    }

    // --- parsing ---

    /// Returns the name prefixes of the conflict copies of a file, in all forms.
    public static List<Bytes> beginnings(Name name) {
        return List.of(
                bytes(parts(name, ConflictForm.ORDINARY).stem() + BEGINNING),
                bytes(parts(name, ConflictForm.HIDDEN).stem() + BEGINNING),
                bytes(parts(name, ConflictForm.REF).stem() + REF_BEGINNING));
    }

    /// Returns the original name of a conflict copy, or the name itself if it has no mark. If the name was
    /// shortened to make space for the mark, the result is shortened too.
    public static Name original(Name name) {
        Bytes wanted = bytes(wanted(name));
        return Name.isValid(wanted) ? new Name(wanted) : name;
    }

    /// Returns [#original] as text, for matching against patterns.
    public static String wanted(Name name) {
        return unmarked(latin(name)).whole();
    }

    /// Returns the beginning of the original name, if a copy is so long that this name may have been shortened.
    public static Optional<Name> shortenedStem(Name copy) {
        return copy.bytes().size() < SHORTENED_BYTES_MIN
                ? Optional.empty()
                : Optional.of(bytes(unmarked(latin(copy)).stem()))
                        .filter(Name::isValid)
                        .map(Name::new);
    }

    /// Returns whether `copy` can be the shortened name of a conflict copy of `original`.
    public static boolean isShortenedFrom(Name copy, Name original) {
        Parts shortened = unmarked(latin(copy));
        String whole = latin(original);
        return whole.startsWith(shortened.stem()) && whole.endsWith(shortened.extension());
    }

    /// Removes all marks. A name has two if a hidden copy or a ref has had a conflict in an ordinary directory.
    private static Parts unmarked(String name) {
        Parts parts = new Parts(name, "");
        while (true) {
            Parts next = withoutMark(parts.whole());
            if (next.whole().isEmpty() || next.whole().equals(parts.whole())) {
                return parts;
            }
            parts = next;
        }
    }

    private static Parts withoutMark(String name) {
        if (name.contains(BEGINNING)) {
            Matcher hidden = HIDDEN.matcher(name);
            return hidden.matches()
                    ? new Parts(hidden.group(1), hidden.group(2) == null ? "" : hidden.group(2))
                    : withoutOrdinaryMark(name);
        }
        return new Parts(name.contains(REF_BEGINNING) ? withoutRefMark(name) : name, "");
    }

    private static String withoutRefMark(String name) {
        Matcher ref = REF.matcher(name);
        return ref.matches() ? ref.group(1) : name;
    }

    private static Parts withoutOrdinaryMark(String name) {
        String bare = MARK.matcher(name).replaceFirst("");
        Parts parts = bare.equals(name) ? split(name) : new Parts(bare, "");
        return new Parts(MARK.matcher(parts.stem()).replaceFirst(""), parts.extension());
    }

    private static Parts split(String name) {
        Matcher matcher = EXTENSION.matcher(name);
        boolean isExtension = matcher.find() && name.length() - matcher.start() <= EXTENSION_BYTES_MAX;
        String extension = isExtension ? matcher.group() : "";
        return new Parts(name.substring(0, name.length() - extension.length()), extension);
    }

    /// Decodes the bytes as Latin-1, which maps each byte to exactly one character.
    private static String latin(Name name) {
        return new String(name.bytes().unsafeArray(), StandardCharsets.ISO_8859_1);
    }

    private static Bytes bytes(String latin) {
        return Bytes.wrap(latin.getBytes(StandardCharsets.ISO_8859_1));
    }
}

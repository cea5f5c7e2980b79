package dev.lockstep.base.model.naming;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import java.util.regex.Pattern;

/// Recognizes the names that a file gets when it is about to be thrown away: paths inside a recycle bin, and the
/// temporary names to which programs rename the old version of a document when they save it.
///
/// The catalog's rules depend on these patterns, so changing a pattern requires a new log format.
public final class DiscardedNames {
    private static final Pattern BIN = pattern(
            // Samba's module `recycle`, with its default name and those of popular guides and NAS systems
            "\\.recycle|\\.recycle[ _.-]?bin|\\.deleted",
            // Synology and QNAP
            "#recycle|@recycle",
            // Linux desktops and macOS
            "\\.trash|\\.trash-[0-9]+|\\.trashes",
            // Windows
            "\\$recycle\\.bin|recycler",
            // A directory that a node has renamed for a moment. A change must never create this name in the catalog.
            "lockstep-moving-[0-9]+");

    private static final Pattern TEMPORARY = pattern(
            // Microsoft Office, AutoCAD, vim, Emacs, patch and many scripts
            ".+\\.(tmp|temp|bak|old|orig)|.+~",
            // macOS, on its own disks and on SMB shares
            ".+\\.sb-[0-9a-f]+-[0-9a-z]+|\\.smbdelete.+",
            // JetBrains editors
            ".+___jb_old___");

    private DiscardedNames() {}

    private static Pattern pattern(String... alternatives) {
        return Pattern.compile(String.join("|", alternatives), Pattern.CASE_INSENSITIVE | Pattern.DOTALL);
    }

    /// Returns whether moving an entry from one path to the other discards it.
    public static boolean isDiscarding(RelativePath from, RelativePath to, Content content) {
        return !from.equals(to) && includes(to, content) && !includes(from, content);
    }

    /// Returns whether the path is inside a recycle bin, or is the temporary name of a file.
    private static boolean includes(RelativePath path, Content content) {
        for (Name directory : path.parent().names()) {
            if (BIN.matcher(directory.toString()).matches()) {
                return true;
            }
        }
        return !content.isDirectory()
                && TEMPORARY.matcher(path.name().toString()).matches();
    }
}

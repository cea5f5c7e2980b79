package dev.lockstep.base.model.naming;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Name;
import java.util.regex.Pattern;

/// Recognizes the lock files that applications keep while a document is open. If two nodes create the same lock
/// file simultaneously, no conflict copy is needed, because nobody needs the content of a lock file.
///
/// A file that may be the only copy of a user's work is never treated as a lock file. Examples are `#notes.txt#`
/// from Emacs and `~WRD0001.tmp` from Word.
public final class LockFiles {
    private static final Pattern FILES = Pattern.compile(String.join(
            "|",
            // LibreOffice, OpenOffice
            "\\.~lock\\..+#",
            // Microsoft Office
            "~\\$.+\\.(doc|dot|xls|xlt|ppt|pot|pps|vsd)[bmx]?",
            // vim, nano
            "\\..+\\.sw[nop]",
            // Kate
            "\\..+\\.kate-swp",
            // KiCad
            "~.+\\.kicad_[a-z]+\\.lck"));
    /// Matches names that indicate a lock file only if the entry is a symlink. A regular file with such a name is
    /// not a lock file, because CVS saves a user's edits under these names.
    private static final Pattern SYMLINKS = Pattern.compile(
            // Emacs
            "\\.#.+");

    private LockFiles() {}

    /// Returns whether the entry is a known application's lock file (see [#isOne]) or an empty `*.lock` file. A
    /// non-empty `*.lock` file does not count, because it may be a package manager's list of dependencies.
    public static boolean isLock(Name name, Content content) {
        return isOne(name, content)
                || (content instanceof Content.File file
                        && file.sizeBytes() == 0
                        && name.toString().endsWith(".lock"));
    }

    public static boolean isOne(Name name, Content content) {
        byte first = name.bytes().at(0);
        if (first != '.' && first != '~') {
            return false;
        }
        return switch (content) {
            case Content.File _ -> FILES.matcher(name.toString()).matches();
            case Content.Symlink _ -> SYMLINKS.matcher(name.toString()).matches();
            case Content.Directory() -> false;
        };
    }
}

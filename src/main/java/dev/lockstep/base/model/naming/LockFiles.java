package dev.lockstep.base.model.naming;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Name;
import java.util.regex.Pattern;

/// Recognizes the lock files that applications create when they open a document and remove when they close it.
/// Two lock files that were created at the same time are not a conflict, because nobody needs their contents.
///
/// Files that hold the only copy of a user's work do not count as lock files. Examples are `#notes.txt#` of Emacs
/// and `~WRD0001.tmp` of Word.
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
    /// Names that are lock files only if they are symlinks. A regular file with such a name is a user's edit that
    /// CVS saved.
    private static final Pattern SYMLINKS = Pattern.compile(
            // Emacs
            "\\.#.+");

    private LockFiles() {}

    /// Like `isOne`, but also accepts any empty `*.lock` file. A `*.lock` file with content may be a list of
    /// dependencies.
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

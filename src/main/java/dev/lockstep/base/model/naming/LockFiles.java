package dev.lockstep.base.model.naming;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Name;
import java.util.regex.Pattern;

/// Lock files: programs create them when a document is opened, and remove them when it is closed. Two that were
/// created at the same time are no conflict, because nobody needs their contents.
///
/// Not included are files that hold the only copy of a user's work, such as `#notes.txt#` of Emacs or
/// `~WRD0001.tmp` of Word.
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
    /// Regular files with such names are edited files that CVS saved.
    private static final Pattern SYMLINKS = Pattern.compile(
            // Emacs
            "\\.#.+");

    private LockFiles() {}

    /// Includes the empty `*.lock` files of other programs. One with content may be a list of dependencies.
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

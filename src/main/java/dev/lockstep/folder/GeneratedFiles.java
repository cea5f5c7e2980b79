package dev.lockstep.folder;

import dev.lockstep.model.Bytes;
import dev.lockstep.model.ConflictMark;
import dev.lockstep.model.Content;
import dev.lockstep.model.LockFiles;
import dev.lockstep.model.Name;
import dev.lockstep.model.RelativePath;
import java.util.Optional;

/// Files that no person has made. If two nodes write one at the same time, the first in the log wins, and there is no
/// conflict copy. The folder's list decides, in the syntax of [IgnoreRules]; then the built-in one. Immutable.
public final class GeneratedFiles {
    /// In the root of the folder.
    public static final Name FILE = Name.of(".lockstepgenerated");

    private static final IgnoreRules BUILT_IN = IgnoreRules.parse(Bytes.utf8("""
            # Compiled templates of Smarty, Blade and Twig; byte code
            templates_c/
            **/storage/framework/views/
            **/cache/twig/
            **/cache/*/twig/
            __pycache__/
            *.py[co]
            *.elc
            # Thumbnails, and settings of file managers
            .thumbnails/
            @eaDir/
            [Tt]humbs.db
            ehthumbs.db
            [Dd]esktop.ini
            .DS_Store
            # Lock files of AutoCAD, SolidWorks, Access and InDesign
            *.[Dd][Ww][Ll]
            *.[Dd][Ww][Ll]2
            ~$*.[Ss][Ll][Dd]???
            *.laccdb
            *.idlk
            """));

    private final IgnoreRules listed;

    /// @param list the content of [#FILE]; empty if there is none
    public GeneratedFiles(Bytes list) {
        this.listed = IgnoreRules.parse(list);
    }

    /// Lock files are included. Directories and the folder's two lists never are.
    public boolean contains(RelativePath path, Content content) {
        return !content.isDirectory()
                && rule(path)
                        .map(IgnoreRules.Decision::isIgnored)
                        .orElseGet(() -> LockFiles.isOne(path.name(), content));
    }

    /// The rule that decides about a file; its line is 0 if it is built in.
    public Optional<IgnoreRules.Decision> rule(RelativePath path) {
        if (path.depth() == 1 && ConflictMark.wanted(path.name()).startsWith(".lockstep")) {
            return Optional.empty();
        }
        return listed.decide(path, false)
                .or(() -> BUILT_IN.decide(path, false).map(rule -> new IgnoreRules.Decision(0, rule.text(), true)));
    }
}

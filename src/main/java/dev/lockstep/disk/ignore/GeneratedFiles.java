package dev.lockstep.disk.ignore;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.naming.ConflictMark;
import dev.lockstep.base.model.naming.LockFiles;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/// Files that no person has made. If two nodes write one at the same time, the first in the log wins, and the other one
/// gets a line in the history instead of a conflict copy.
/// The folder's list decides, in the syntax of [IgnoreRules]; then the built-in one. Immutable.
public final class GeneratedFiles {
    /// In the root of the folder.
    public static final Name FILE = Name.of(".lockstepgenerated");

    private static final IgnoreRules BUILT_IN = IgnoreRules.parse(Bytes.utf8("""
            # Compiled templates of Smarty, Blade and Twig; byte code
            **/templates_c/**/*.php
            **/storage/framework/views/**/*.php
            **/cache/twig/**/*.php
            **/cache/*/twig/**/*.php
            **/__pycache__/*.pyc.*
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

    /// Extensions that people's files have, too: DataWeave's `.dwl`, electrode positions in `.elc`. They count only
    /// beside the file that they are made from.
    private static final Map<String, List<String>> SOURCES = Map.of(
            "elc", List.of("el", "el.gz"), "dwl", List.of("dwg", "DWG", "dxf"), "dwl2", List.of("dwg", "DWG", "dxf"));

    private final IgnoreRules listed;

    /// @param list the content of [#FILE]; empty if there is none
    public GeneratedFiles(Bytes list) {
        this.listed = IgnoreRules.parse(list);
    }

    /// Lock files are included. Directories and the folder's two lists never are.
    ///
    /// @param isBeside whether the file's directory has a name
    public boolean contains(RelativePath path, Content content, Predicate<Name> isBeside) {
        return !content.isDirectory()
                && rule(path)
                        .map(rule -> rule.isIgnored() && (rule.line() > 0 || hasSource(path.name(), isBeside)))
                        .orElseGet(() -> LockFiles.isOne(path.name(), content));
    }

    private static boolean hasSource(Name name, Predicate<Name> isBeside) {
        String whole = new String(name.bytes().unsafeArray(), StandardCharsets.ISO_8859_1);
        int extension = whole.lastIndexOf('.') + 1;
        List<String> sources = SOURCES.get(whole.substring(extension).toLowerCase(Locale.ROOT));
        return sources == null
                || sources.stream()
                        .map(source -> Bytes.wrap(
                                (whole.substring(0, extension) + source).getBytes(StandardCharsets.ISO_8859_1)))
                        .anyMatch(source -> Name.isValid(source) && isBeside.test(new Name(source)));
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

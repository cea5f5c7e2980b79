package dev.lockstep.interfaces.node.checks;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.ignore.GeneratedFiles;
import dev.lockstep.disk.ignore.IgnoreRules;
import dev.lockstep.disk.ignore.SuspiciousRules;
import dev.lockstep.history.verify.PathProblem;
import dev.lockstep.replication.order.OrderedDirectories;
import dev.lockstep.replication.scan.observed.FolderRules;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Reports which rules of `.lockstepignore` and `.lockstepgenerated` match a path in this node's folder. Also
/// finds the ineffective lines in these two files and in `.lockstepordered`. Thread-safe.
public final class IgnoreCheck {
    /// How long the list of ineffective rules is cached. The list has to expire, because a rule that matches
    /// nothing now may match a file that is created later.
    private static final long KEPT_NANOS = Duration.ofMinutes(1).toNanos();

    private static final Duration PATIENCE = Duration.ofMillis(200);

    private final FolderRoot folder;
    private final Catalog catalog;
    /// The cached result for each rule file, by file name. Guarded by `this`.
    private final Map<Name, Checked> checked = new HashMap<>();

    private record Checked(Bytes text, long nanos, List<String> problems) {}

    public IgnoreCheck(FolderRoot folder, Catalog catalog) {
        this.folder = folder;
        this.catalog = catalog;
    }

    /// Describes whether a path is ignored, and by which rule.
    ///
    /// @param ignored whether the path is ignored; false if it was replicated before a matching rule was added
    /// @param line the line number of the matching rule, starting at 1; null if no rule matches
    /// @param rule the text of the matching rule, which may be a negation (`!`)
    /// @param replicated whether the path is in the catalog
    /// @param generated the rule that marks the file as generated, so that it gets no conflict copies; null if
    ///     the file gets conflict copies
    /// @param problems the lines of `.lockstepignore` that have no effect, each with the reason
    /// @param generatedProblems the lines of `.lockstepgenerated` that have no effect, each with the reason
    /// @param orderedProblems the lines of `.lockstepordered` that have no effect, each with the reason
    public record Ruling(
            String path,
            boolean ignored,
            @Nullable Integer line,
            @Nullable String rule,
            boolean replicated,
            @Nullable String generated,
            List<String> problems,
            List<String> generatedProblems,
            List<String> orderedProblems) {
        public Ruling {
            problems = List.copyOf(problems);
            generatedProblems = List.copyOf(generatedProblems);
            orderedProblems = List.copyOf(orderedProblems);
        }

        /// Returns the problems of all three rule files, each prefixed with the name of its file.
        public List<String> allProblems() {
            return Stream.of(
                            problems.stream().map(problem -> IgnoreRules.FILE + ": " + problem),
                            generatedProblems.stream().map(problem -> GeneratedFiles.FILE + ": " + problem),
                            orderedProblems.stream().map(problem -> OrderedDirectories.FILE + ": " + problem))
                    .flatMap(lines -> lines)
                    .toList();
        }
    }

    /// @param isDirectory whether to treat a missing path as a directory
    public Ruling of(RelativePath path, boolean isDirectory) throws IOException {
        Stamp stamp = path.isRoot() ? null : folder.stat(path);
        Optional<IgnoreRules.Decision> decision = IgnoreRules.parse(IgnoreRules.read(folder, IgnoreRules.FILE))
                .decide(path, stamp == null ? isDirectory : stamp.kind() == Kind.DIRECTORY);
        boolean isReplicated = catalog.read(view -> view.find(path)).isPresent();
        return new Ruling(
                path.toString(),
                !isReplicated
                        && decision.filter(IgnoreRules.Decision::isIgnored).isPresent(),
                decision.map(IgnoreRules.Decision::line).orElse(null),
                decision.map(IgnoreRules.Decision::text).orElse(null),
                isReplicated,
                path.isRoot() || isDirectory ? null : generatedBy(path),
                problems(IgnoreRules.FILE),
                problems(GeneratedFiles.FILE),
                problems(OrderedDirectories.FILE));
    }

    private @Nullable String generatedBy(RelativePath path) throws IOException {
        GeneratedFiles generated = generated();
        if (!generated.contains(
                path,
                new Content.File(Digest.of(Bytes.EMPTY), 0),
                name -> catalog.read(view -> view.find(path.parent().child(name)))
                        .isPresent())) {
            return null;
        }
        return generated
                .rule(path)
                .map(rule ->
                        (rule.line() == 0 ? "built in" : GeneratedFiles.FILE + ":" + rule.line()) + ": " + rule.text())
                .orElse("built in: a lock file");
    }

    private GeneratedFiles generated() throws IOException {
        return new GeneratedFiles(IgnoreRules.read(folder, GeneratedFiles.FILE));
    }

    /// Returns a copy of the list `others`, with one problem appended for each line that has no effect in
    /// `.lockstepignore`, `.lockstepgenerated`, `.lockstepordered` or `.lockstepplain`.
    public List<PathProblem> after(List<PathProblem> others) {
        List<PathProblem> all = new ArrayList<>(others);
        for (Name file : List.of(IgnoreRules.FILE, GeneratedFiles.FILE, OrderedDirectories.FILE, FolderRules.PLAIN)) {
            problems(file).forEach(problem -> all.add(new PathProblem(file.toString(), problem)));
        }
        return all;
    }

    /// Returns the invalid lines of a rule file, and the rules that look correct but match nothing.
    private synchronized List<String> problems(Name file) {
        long now = System.nanoTime();
        Checked known = checked.getOrDefault(file, new Checked(Bytes.EMPTY, now, List.of()));
        try {
            Bytes text = IgnoreRules.read(folder, file);
            if (!text.equals(known.text()) || now - known.nanos() > KEPT_NANOS) {
                IgnoreRules rules = file.equals(OrderedDirectories.FILE)
                        ? OrderedDirectories.Listed.parse(text).rules()
                        : IgnoreRules.parse(text);
                List<String> problems = new ArrayList<>(rules.problems());
                if (file.equals(IgnoreRules.FILE) && rules.isIncomplete()) {
                    problems.add("no new file is replicated, because a skipped line might exclude it: shorten the"
                            + " file, or simplify that line");
                }
                problems.addAll(SuspiciousRules.find(rules, folder, PATIENCE));
                known = new Checked(text, now, List.copyOf(problems));
                checked.put(file, known);
            }
        } catch (IOException unreadable) {
            // The folder scan already reports an unreadable rule file, so this method just returns the cached
            // problems.
        }
        return known.problems();
    }
}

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
import dev.lockstep.disk.ignore.DoubtfulRules;
import dev.lockstep.disk.ignore.GeneratedFiles;
import dev.lockstep.disk.ignore.IgnoreRules;
import dev.lockstep.history.verify.PathProblem;
import dev.lockstep.replication.order.OrderedDirectories;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Explains the effect of `.lockstepignore` and `.lockstepgenerated` in this node's folder, and finds the lines
/// without an effect in these files and in `.lockstepordered`. Any thread.
public final class IgnoreCheck {
    /// Time for which the list of problems is cached: a rule may match new files.
    private static final long KEPT_NANOS = Duration.ofMinutes(1).toNanos();

    private static final Duration PATIENCE = Duration.ofMillis(200);

    private final FolderRoot folder;
    private final Catalog catalog;
    /// By the name of the file. Guarded by this object.
    private final Map<Name, Checked> checked = new HashMap<>();

    private record Checked(Bytes text, long nanos, List<String> problems) {}

    public IgnoreCheck(FolderRoot folder, Catalog catalog) {
        this.folder = folder;
        this.catalog = catalog;
    }

    /// Whether a path is ignored, and by which rule.
    ///
    /// @param ignored    false also if a matching rule was added after the path was replicated
    /// @param line       number of the rule's line, from 1; null if no rule matches
    /// @param rule       its text; may be an exception (`!`)
    /// @param replicated whether the cluster has the path
    /// @param generated  the rule by which the file gets no conflict copies; null if it gets them
    /// @param problems   lines of `.lockstepignore` that have no effect, with the reason
    /// @param generatedProblems the same for `.lockstepgenerated`
    /// @param orderedProblems   the same for `.lockstepordered`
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
            // A node of version 1.0 does not send the field.
            orderedProblems = List.copyOf(Objects.requireNonNullElse(orderedProblems, List.of()));
        }

        /// The problems of all three files, each after the name of its file.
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

    /// Appends the problems of all three files to other ones.
    public List<PathProblem> after(List<PathProblem> others) {
        List<PathProblem> all = new ArrayList<>(others);
        for (Name file : List.of(IgnoreRules.FILE, GeneratedFiles.FILE, OrderedDirectories.FILE)) {
            problems(file).forEach(problem -> all.add(new PathProblem(file.toString(), problem)));
        }
        return all;
    }

    /// Invalid lines, and rules that match nothing although they look right.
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
                problems.addAll(DoubtfulRules.find(rules, folder, PATIENCE));
                known = new Checked(text, now, List.copyOf(problems));
                checked.put(file, known);
            }
        } catch (IOException unreadable) {
            // The scan reports an unreadable file. Keep the previous problems.
        }
        return known.problems();
    }
}

package dev.lockstep.interfaces.cli.files;

import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiCommand;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.node.checks.IgnoreCheck;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "ignored",
        description = "Show whether each path is ignored, and which line of .lockstepignore applies. The paths do not"
                + " have to exist. The exit status is 0 if all paths are ignored, and 1 otherwise.")
public final class IgnoredCommand extends ApiCommand {
    private static final String FILE = ".lockstepignore";

    @Parameters(
            paramLabel = "PATH",
            arity = "1..*",
            description = "Path in the folder. To test a directory that does not exist yet, end the path with a slash.")
    private List<String> paths = new ArrayList<>();

    @Option(names = "--json", description = "Print the API's JSON, one line for each path.")
    private boolean isJson;

    @Override
    protected int execute() throws IOException, InterruptedException {
        ApiClient client = api.connect();
        boolean isAll = true;
        Set<String> problems = new LinkedHashSet<>();
        for (String path : paths) {
            ApiClient.Answer response = client.get(
                    "/v1/ignored/" + PathArgument.uri(path, client) + (path.endsWith("/") ? "?type=directory" : ""));
            IgnoreCheck.Ruling answer = response.as(IgnoreCheck.Ruling.class);
            System.out.println(isJson ? response.text() : text(answer) + generated(answer));
            isAll &= answer.ignored();
            problems.addAll(answer.allProblems());
        }
        problems.forEach(problem -> System.err.println("lockstep: " + problem));
        return isAll ? ExitCode.OK : ExitCode.FAILED;
    }

    private static String generated(IgnoreCheck.Ruling answer) {
        return answer.generated() != null && !answer.ignored()
                ? "; treated as a generated file, so in a conflict the first version wins (" + answer.generated() + ")"
                : "";
    }

    private static String text(IgnoreCheck.Ruling answer) {
        String path = answer.path();
        if (answer.rule() == null) {
            return path + ": not ignored";
        }
        String rule = FILE + ":" + answer.line() + ": " + answer.rule();
        boolean isExcepted = answer.rule().startsWith("!");
        if (answer.ignored() || isExcepted) {
            return path + ": " + (isExcepted ? "not " : "") + "ignored by " + rule;
        }
        return path + ": still replicated, because the path existed before the ignore rule " + rule
                + "; to stop replicating it: lockstep forget " + path;
    }
}

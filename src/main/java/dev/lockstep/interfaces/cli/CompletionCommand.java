package dev.lockstep.interfaces.cli;

import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.cli.text.Texts;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "completion",
        description = "Print the tab completion script for a shell. The script completes commands, options, paths in"
                + " the folder, node names and marks. The Lockstep packages install it automatically.")
final class CompletionCommand implements Callable<Integer> {
    static final List<String> SHELLS = List.of("bash", "zsh", "fish");

    @Parameters(paramLabel = "SHELL", description = "The shell: bash, zsh or fish.")
    private String shell = "";

    @Override
    public Integer call() {
        if (!SHELLS.contains(shell)) {
            LogFormat.tell("the shell must be one of " + String.join(", ", SHELLS) + ", not '" + shell + "'");
            return ExitCode.WRONG_USAGE;
        }
        System.out.print(Texts.read("completion/" + shell));
        return ExitCode.OK;
    }
}

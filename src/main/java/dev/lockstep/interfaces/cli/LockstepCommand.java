package dev.lockstep.interfaces.cli;

import dev.lockstep.base.model.Build;
import dev.lockstep.interfaces.cli.admin.AccessCommand;
import dev.lockstep.interfaces.cli.admin.DashboardCommand;
import dev.lockstep.interfaces.cli.admin.InviteCommand;
import dev.lockstep.interfaces.cli.admin.MembersCommand;
import dev.lockstep.interfaces.cli.admin.OwnersCommand;
import dev.lockstep.interfaces.cli.admin.ResumeCommand;
import dev.lockstep.interfaces.cli.admin.SyncCommand;
import dev.lockstep.interfaces.cli.admin.TraceCommand;
import dev.lockstep.interfaces.cli.admin.TransferLeaderCommand;
import dev.lockstep.interfaces.cli.admin.VerifyCommand;
import dev.lockstep.interfaces.cli.admin.WaitCommand;
import dev.lockstep.interfaces.cli.demo.BenchCommand;
import dev.lockstep.interfaces.cli.demo.DemoCommand;
import dev.lockstep.interfaces.cli.demo.TrainCommand;
import dev.lockstep.interfaces.cli.files.CatCommand;
import dev.lockstep.interfaces.cli.files.ConflictsCommand;
import dev.lockstep.interfaces.cli.files.EraseCommand;
import dev.lockstep.interfaces.cli.files.ForgetCommand;
import dev.lockstep.interfaces.cli.files.IgnoredCommand;
import dev.lockstep.interfaces.cli.files.JournalCommand;
import dev.lockstep.interfaces.cli.files.ListCommand;
import dev.lockstep.interfaces.cli.files.LogCommand;
import dev.lockstep.interfaces.cli.files.MarkCommand;
import dev.lockstep.interfaces.cli.files.PublishCommand;
import dev.lockstep.interfaces.cli.files.RestoreCommand;
import dev.lockstep.interfaces.cli.files.RewindCommand;
import dev.lockstep.interfaces.cli.files.SearchCommand;
import dev.lockstep.interfaces.cli.files.UsageCommand;
import dev.lockstep.interfaces.cli.files.WatchCommand;
import dev.lockstep.interfaces.cli.health.DoctorCommand;
import dev.lockstep.interfaces.cli.health.StatusCommand;
import dev.lockstep.interfaces.cli.hooks.HooksCommand;
import dev.lockstep.interfaces.cli.locks.LockCommand;
import dev.lockstep.interfaces.cli.locks.LocksCommand;
import dev.lockstep.interfaces.cli.locks.OnceCommand;
import dev.lockstep.interfaces.cli.mirror.MirrorCommand;
import dev.lockstep.interfaces.cli.places.PlaceCommand;
import dev.lockstep.interfaces.cli.server.ConfigCommand;
import dev.lockstep.interfaces.cli.server.FoldersCommand;
import dev.lockstep.interfaces.cli.server.InitCommand;
import dev.lockstep.interfaces.cli.server.JoinCommand;
import dev.lockstep.interfaces.cli.server.LeaveCommand;
import dev.lockstep.interfaces.cli.server.NodeCommand;
import dev.lockstep.interfaces.cli.server.RecoverCommand;
import dev.lockstep.interfaces.cli.server.ReloadCommand;
import dev.lockstep.interfaces.cli.server.RenewKeyCommand;
import dev.lockstep.interfaces.cli.server.UpCommand;
import dev.lockstep.interfaces.cli.text.EscapingStream;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.volumes.VolumesCommand;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;

@Command(
        name = "lockstep",
        description = "Keep a folder the same on several servers.",
        mixinStandardHelpOptions = true,
        scope = CommandLine.ScopeType.INHERIT,
        versionProvider = LockstepCommand.Version.class,
        synopsisSubcommandLabel = "COMMAND",
        exitCodeListHeading = "%nExit status%n",
        exitCodeList = {
            "0:the command succeeded",
            "1:the command failed, or the checked condition is not met",
            "2:the command line is invalid",
            "3:no node responds",
            "4:the command timed out, or no majority of the nodes responds",
            "5:the requested item was not found, or is no longer in the history",
            "6:there is a conflict, for example the file does not have the expected revision",
            "7:the node cannot run until you fix a problem; see the end of the node's log",
            "8:with --check: a problem needs attention but is not urgent, for example a server is down or deletions"
                    + " are halted",
            "9:with --check: a problem is urgent, for example changes are waiting for a majority"
        })
public final class LockstepCommand {
    private static final List<Class<?>> COMMANDS = List.of(
            DemoCommand.class,
            NodeCommand.class,
            UpCommand.class,
            InitCommand.class,
            InviteCommand.class,
            JoinCommand.class,
            PlaceCommand.class,
            FoldersCommand.class,
            VolumesCommand.class,
            StatusCommand.class,
            SyncCommand.class,
            WaitCommand.class,
            WatchCommand.class,
            HooksCommand.class,
            LockCommand.class,
            OnceCommand.class,
            LocksCommand.class,
            MirrorCommand.class,
            VerifyCommand.class,
            DoctorCommand.class,
            DashboardCommand.class,
            AccessCommand.class,
            ListCommand.class,
            SearchCommand.class,
            LogCommand.class,
            JournalCommand.class,
            TraceCommand.class,
            CatCommand.class,
            RestoreCommand.class,
            PublishCommand.class,
            RewindCommand.class,
            MarkCommand.class,
            UsageCommand.class,
            EraseCommand.class,
            IgnoredCommand.class,
            ForgetCommand.class,
            ConflictsCommand.class,
            MembersCommand.class,
            LeaveCommand.class,
            RenewKeyCommand.class,
            TransferLeaderCommand.class,
            OwnersCommand.class,
            RecoverCommand.class,
            ConfigCommand.class,
            ReloadCommand.class,
            CompletionCommand.class,
            CompleteCommand.class,
            ResumeCommand.class,
            BenchCommand.class,
            TrainCommand.class,
            TrainCommandsCommand.class,
            DescribeCommand.class);

    private LockstepCommand() {}

    static final class Version implements CommandLine.IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {"lockstep " + Build.TEXT};
        }
    }

    /// Builds a parser that knows only the requested command, because loading all commands would take longer than
    /// running most of them. If the first argument is not a command name, all commands are loaded.
    public static CommandLine commands(String[] arguments) {
        CommandLine line = new CommandLine(new LockstepCommand());
        for (Class<?> command : COMMANDS) {
            if (arguments.length > 0
                    && command.getAnnotation(Command.class).name().equals(arguments[0])) {
                return HelpTexts.addTo(line.addSubcommand(command));
            }
        }
        return withAllCommands();
    }

    static CommandLine withAllCommands() {
        CommandLine line = new CommandLine(new LockstepCommand());
        line.addSubcommand(CommandLine.HelpCommand.class);
        COMMANDS.forEach(line::addSubcommand);
        return HelpTexts.addTo(line);
    }

    public static void run(String[] arguments) {
        EscapingStream.install();
        if (arguments.length == 0) {
            System.out.print(HelpTexts.first());
            System.exit(ExitCode.WRONG_USAGE);
        }
        System.exit(execute(arguments));
    }

    /// Runs one command, and returns its exit status.
    static int execute(String... arguments) {
        CommandLine line = commands(arguments);
        // Turn off picocli's `@file` expansion, because a file name may begin with @.
        line.setExpandAtFiles(false);
        line.setParameterExceptionHandler((wrong, given) -> wrongUsage(wrong));
        line.setExecutionExceptionHandler((failure, command, parsed) -> {
            System.err.println("lockstep: internal error; please report it: " + failure);
            failure.printStackTrace();
            return ExitCode.FAILED;
        });
        return line.execute(arguments);
    }

    private static int wrongUsage(CommandLine.ParameterException wrong) {
        CommandLine command = wrong.getCommandLine();
        if (wrong instanceof CommandLine.UnmatchedArgumentException unmatched && !unmatched.isUnknownOption()) {
            String typed = unmatched.getUnmatched().getFirst();
            System.err.println("lockstep: unexpected argument: " + typed);
            Suggestions.of(command.getCommandSpec(), typed)
                    .ifPresent(meant -> System.err.println("Did you mean: " + meant + "?"));
        } else {
            System.err.println("lockstep: " + wrong.getMessage());
            CommandLine.UnmatchedArgumentException.printSuggestions(wrong, command.getErr());
        }
        System.err.println("Help: " + command.getCommandSpec().qualifiedName() + " --help");
        return ExitCode.WRONG_USAGE;
    }
}

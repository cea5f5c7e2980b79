package dev.lockstep.interfaces.cli.admin;

import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiCommand;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.cli.client.JsonCommand;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "members",
        description = "List or change the members of the cluster. You can run this command on any member. Only one"
                + " membership change can run at a time.",
        subcommands = {
            MembersCommand.Remove.class,
            MembersCommand.Replace.class,
            MembersCommand.MoveVote.class,
            MembersCommand.At.class,
        })
public final class MembersCommand extends JsonCommand {
    /// The end of the message that confirms a removal. Scripts match this text.
    public static final String REMOVED = " is no member any more";

    private static final Duration CHANGE_TIMEOUT = Duration.ofMinutes(2);

    private static final String FORCE =
            "Continue even if the cluster would lose its majority or the last copy of a file.";

    @Override
    protected int execute() throws IOException, InterruptedException {
        ApiClient client = api.connect();
        if (isJson) {
            // The JSON output includes the Lockstep version of each member. This request makes the node
            // fetch those versions.
            var _ = client.get("/v1/cluster");
        }
        ApiClient.Answer response = client.get("/v1/members");
        List<Responses.ListedMember> members =
                response.as(Responses.Roster.class).members();
        if (isJson) {
            System.out.println(response.text());
        } else {
            for (Responses.ListedMember member : members) {
                System.out.printf(
                        "%-12s %-22s %-8s store %s%n",
                        member.node(),
                        member.address(),
                        member.witness() ? "witness" : member.votes() ? "votes" : member.reader() ? "reads" : "learns",
                        member.store());
            }
        }
        return ExitCode.OK;
    }

    @Command(
            name = "remove",
            description = "Copy the files of NODE to the other members, then remove NODE from the cluster. The folder"
                    + " on NODE is left unchanged and is no longer replicated.")
    static final class Remove extends ApiCommand {
        @Parameters(paramLabel = "NODE", description = "Name of the node.")
        private String node = "";

        @Option(names = "--force", description = FORCE)
        private boolean isForced;

        @Override
        protected int execute() throws IOException, InterruptedException {
            return remove(api.connect(), node, isForced);
        }
    }

    @Command(
            name = "replace",
            description = "Allow NODE to rejoin the cluster with an empty state directory. Use this command if NODE"
                    + " has lost its state directory.")
    static final class Replace extends ApiCommand {
        @Parameters(paramLabel = "NODE", description = "Name of the node.")
        private String node = "";

        @Option(names = "--force", description = FORCE)
        private boolean isForced;

        @Override
        protected int execute() throws IOException, InterruptedException {
            return api.submit(
                    "/v1/members/replace",
                    new RequestBodies.Dismiss(node, isForced),
                    CHANGE_TIMEOUT,
                    "the cluster has dropped the old identity of " + node + ". To rejoin, start " + node
                            + " with its usual command");
        }
    }

    @Command(
            name = "transfer-vote",
            description = "Make the reader TO a voter, and make the voter FROM a reader once the other servers have"
                    + " copied its files and old versions. The cluster tolerates one failure throughout.")
    static final class MoveVote extends ApiCommand {
        @Parameters(index = "0", paramLabel = "FROM", description = "Name of a server that votes.")
        private String from = "";

        @Parameters(index = "1", paramLabel = "TO", description = "Name of a reader whose changes are replicated.")
        private String to = "";

        @Override
        protected int execute() throws IOException, InterruptedException {
            return api.submit(
                    "/v1/members/transfer-vote",
                    new RequestBodies.TransferVote(from, to),
                    CHANGE_TIMEOUT,
                    to + " votes, and " + from + " is a reader");
        }
    }

    @Command(
            name = "address",
            description = "Set the address of NODE. A node normally announces its own address when it starts, so you"
                    + " need this command only if NODE cannot reach any member.")
    static final class At extends ApiCommand {
        @Parameters(index = "0", paramLabel = "NODE", description = "Name of the node.")
        private String node = "";

        @Parameters(index = "1", paramLabel = "HOST:PORT", description = "New address of the node.")
        private String address = "";

        @Override
        protected int execute() throws IOException, InterruptedException {
            return api.submit(
                    "/v1/members/address",
                    new RequestBodies.Readdress(node, address),
                    CHANGE_TIMEOUT,
                    node + " is looked for at " + address);
        }
    }

    public static int remove(ApiClient client, String node, boolean isForced) throws IOException {
        ApiClient.Answer answer =
                client.post("/v1/members/remove", new RequestBodies.Dismiss(node, isForced), CHANGE_TIMEOUT);
        if (answer.statusCode() == HttpURLConnection.HTTP_OK
                && Boolean.FALSE.equals(answer.as(Responses.Done.class).changed())) {
            LogFormat.tell(LogFormat.UNCHANGED + node + " has already been removed");
            return ExitCode.OK;
        }
        return ApiOptions.print(answer, node + REMOVED);
    }
}

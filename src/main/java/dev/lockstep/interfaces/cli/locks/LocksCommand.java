package dev.lockstep.interfaces.cli.locks;

import dev.lockstep.history.lock.LockState;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.JsonCommand;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.Table;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.util.List;
import picocli.CommandLine.Command;

@Command(name = "locks", description = "List the cluster locks that are held, with their holders.")
public final class LocksCommand extends JsonCommand {
    private static final int SUMMARIZED_MAX = 5;

    @Override
    protected int execute() throws IOException, InterruptedException {
        ApiClient.Answer answer = api.connect().get("/v1/locks");
        List<LockState.Holder> locks = answer.as(LockState.AllHolders.class).locks();
        Table table = new Table(4);
        table.addHead("PATH", "USER", "NODE", "HELD FOR", "TOKEN");
        locks.forEach(one -> table.add(
                path(one), one.user(), one.node(), age(one) + (one.isSilent() ? ", silent" : ""), one.token()));
        System.out.print(isJson ? answer.text() + "\n" : locks.isEmpty() ? "no lock is held\n" : table.toString());
        return ExitCode.OK;
    }

    /// Returns the lines about locks for `lockstep status`. There are none if the node refuses the request.
    public static List<String> summary(ApiClient client) throws IOException {
        ApiClient.Answer answer = client.quietly("/v1/locks");
        List<LockState.Holder> locks = answer.statusCode() == HttpURLConnection.HTTP_OK
                ? answer.as(LockState.AllHolders.class).locks()
                : List.of();
        return locks.size() > SUMMARIZED_MAX
                ? List.of(locks.size() + " locks are held: lockstep locks")
                : locks.stream()
                        .map(one -> "Lock " + path(one) + ": " + one.user() + " on " + one.node() + " has held it for "
                                + age(one))
                        .toList();
    }

    private static String path(LockState.Holder holder) {
        return holder.path().isEmpty() ? "." : holder.path();
    }

    static String age(LockState.Holder holder) {
        long seconds = Math.max(0, System.currentTimeMillis() - holder.since()) / 1_000;
        return seconds < 120 ? seconds + " s" : seconds < 7_200 ? seconds / 60 + " min" : seconds / 3_600 + " h";
    }
}

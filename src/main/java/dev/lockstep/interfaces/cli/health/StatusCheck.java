package dev.lockstep.interfaces.cli.health;

import dev.lockstep.history.verify.PathProblem;
import dev.lockstep.interfaces.cli.text.ShellWord;
import dev.lockstep.interfaces.node.status.LoosePlace;
import dev.lockstep.interfaces.node.status.NodeStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Checks the status of a running node and the limits of its process.
final class StatusCheck {
    private static final int OPEN_FILES_MIN = 4096;
    private static final Pattern OPEN_FILES = Pattern.compile("(?m)^Max open files\\s+(\\d+)");

    private StatusCheck() {}

    static void run(NodeStatus status, Findings findings) {
        if (status.hasQuorum()) {
            findings.good("a majority of the members is connected");
        } else {
            findings.problem(
                    "no majority of the members is connected, so changes cannot be committed",
                    "start the other nodes, and check that no firewall blocks their ports. To see their addresses, run"
                            + " `lockstep members`");
        }
        status.misfits().forEach(why -> findings.problem(why, "see docs/upgrading.md"));
        for (String address : status.otherClusters()) {
            findings.problem(address + " has the shared secret, but belongs to another cluster", "see docs/up.md");
        }
        for (LoosePlace place : status.loosePlaces()) {
            findings.problem("the added directory " + looseness(place), "to fix it, run: " + repairCommand(place));
        }
        if (status.deletionsHalted() != null) {
            findings.problem(
                    "deletions are halted: " + status.deletionsHalted(),
                    "restore the missing files. If they were deleted on purpose, run this instead: lockstep resume"
                            + " --deletions");
        }
        if (!status.watch().equals("ok")) {
            findings.warning(
                    "local changes are detected with a delay: " + status.watchReason(),
                    "raise the inotify limit: sysctl fs.inotify.max_user_watches=1048576");
        }
        if (status.noLeases() != null) {
            findings.warning(status.noLeases(), "see docs/open-files.md");
        }
        status.databases()
                .contested()
                .forEach(path -> findings.problem(
                        "two servers have written to the database " + path,
                        "run its application on one server only; see docs/databases.md"));
        status.databases()
                .warnings()
                .forEach(one -> findings.warning(one.path() + ": " + one.reason(), "see docs/databases.md"));
        entries(status.unplaceable(), "cannot be written into the folder", findings);
        entries(status.noRoom(), "need more free disk space on a majority of the servers", findings);
        entries(status.unreadable(), "cannot be read", findings);
        String owners = status.ownersUnset();
        if (!owners.isEmpty()) {
            findings.warning(
                    "some owners or permissions could not be applied on this server: " + owners, "see docs/owner.md");
        }
        if (status.conflicts() > 0) {
            findings.warning(
                    status.conflicts() + " conflict copies are unresolved", "list them with `lockstep conflicts`");
        }
        new UndoneText(status.undone()).check(findings);
        openFiles(status.pid(), findings);
    }

    static String looseness(LoosePlace place) {
        return place.directory() + " is not replicated: " + place.reason();
    }

    static String repairCommand(LoosePlace place) {
        return "sudo lockstep place " + ShellWord.of(place.directory());
    }

    private static void entries(List<PathProblem> problems, String what, Findings findings) {
        if (!problems.isEmpty()) {
            PathProblem first = problems.getFirst();
            findings.problem(problems.size() + " entries " + what + ", such as " + first.path(), first.reason());
        }
    }

    private static void openFiles(long pid, Findings findings) {
        try {
            Matcher limit = OPEN_FILES.matcher(Files.readString(Path.of("/proc", Long.toString(pid), "limits")));
            if (limit.find() && Long.parseLong(limit.group(1)) < OPEN_FILES_MIN) {
                findings.warning(
                        "the node is limited to " + limit.group(1) + " open files",
                        "raise the limit before starting the node: ulimit -n " + OPEN_FILES_MIN);
            }
        } catch (IOException ofAnotherUser) {
            findings.unseen("the limits of process " + pid + " cannot be read");
        }
    }
}

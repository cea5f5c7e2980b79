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
                    "no majority of the members is connected: changes wait",
                    "start the other nodes, and check that port and firewall let them through: lockstep members");
        }
        status.misfits().forEach(why -> findings.problem(why, "see docs/upgrading.md"));
        for (LoosePlace place : status.loosePlaces()) {
            findings.problem("the place " + looseness(place), "mend it: " + mending(place));
        }
        if (status.deletionsHalted() != null) {
            findings.problem(
                    "deletions are halted: " + status.deletionsHalted(),
                    "bring the files back, or if they were deleted on purpose: lockstep resume --deletions");
        }
        if (!status.watch().equals("ok")) {
            findings.warning(
                    "changes are found late: " + status.watchReason(),
                    "raise the limit: sysctl fs.inotify.max_user_watches=1048576");
        }
        if (status.noLeases() != null) {
            findings.warning(status.noLeases(), "see docs/open-files.md");
        }
        entries(status.unplaceable(), "cannot be written into the folder", findings);
        entries(status.noRoom(), "do not fit on a majority of the servers", findings);
        entries(status.unreadable(), "cannot be read", findings);
        String owners = status.ownersUnset();
        if (!owners.isEmpty()) {
            findings.warning("owners or rights are not as agreed: " + owners, "see docs/owner.md");
        }
        if (status.conflicts() > 0) {
            findings.warning(status.conflicts() + " conflict copies wait for a decision", "lockstep conflicts");
        }
        new UndoneText(status.undone()).check(findings);
        openFiles(status.pid(), findings);
    }

    static String looseness(LoosePlace place) {
        return place.directory() + " is not replicated: " + place.reason();
    }

    /// The command for a loose place, quoted for a shell.
    static String mending(LoosePlace place) {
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
                        "the node may have only " + limit.group(1) + " files open at once",
                        "start it with more: ulimit -n " + OPEN_FILES_MIN);
            }
        } catch (IOException ofAnotherUser) {
            findings.unseen("the limits of process " + pid + " cannot be read");
        }
    }
}

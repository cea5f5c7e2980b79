package dev.lockstep.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;

/// Checks the status of a running node and the limits of its process.
final class StatusCheck {
    private static final int OPEN_FILES_MIN = 4096;
    private static final Pattern OPEN_FILES = Pattern.compile("(?m)^Max open files\\s+(\\d+)");

    private StatusCheck() {}

    static void run(JsonNode status, Findings findings) {
        if (status.path("hasQuorum").asBoolean()) {
            findings.good("a majority of the members is connected");
        } else {
            findings.problem(
                    "no majority of the members is connected: changes wait",
                    "start the other nodes, and check that port and firewall let them through: lockstep members");
        }
        status.path("misfits").forEach(why -> findings.problem(why.asString(), "see docs/upgrading.md"));
        for (JsonNode place : status.path("loosePlaces")) {
            findings.problem("the place " + looseness(place), "mend it: " + mending(place));
        }
        if (!status.path("deletionsHalted").isNull()) {
            findings.problem(
                    "deletions are halted: " + status.path("deletionsHalted").asString(),
                    "bring the files back, or if they were deleted on purpose: lockstep resume --deletions");
        }
        if (!status.path("watch").asString().equals("ok")) {
            findings.warning(
                    "changes are found late: " + status.path("watchReason").asString(),
                    "raise the limit: sysctl fs.inotify.max_user_watches=1048576");
        }
        if (status.path("noLeases").isString()) {
            findings.warning(status.path("noLeases").asString(), "see docs/open-files.md");
        }
        entries(status.path("unplaceable"), "cannot be written into the folder", findings);
        entries(status.path("noRoom"), "do not fit on a majority of the servers", findings);
        entries(status.path("unreadable"), "cannot be read", findings);
        String owners = status.path("ownersUnset").asString("");
        if (!owners.isEmpty()) {
            findings.warning("owners or rights are not as agreed: " + owners, "see docs/owner.md");
        }
        if (status.path("conflicts").asLong() > 0) {
            findings.warning(status.path("conflicts") + " conflict copies wait for a decision", "lockstep conflicts");
        }
        new UndoneText(status.path("undone")).check(findings);
        openFiles(status.path("pid").asLong(), findings);
    }

    /// @param place one of `loosePlaces`
    static String looseness(JsonNode place) {
        return place.path("directory").asString() + " is not replicated: "
                + place.path("reason").asString();
    }

    /// The command for a loose place, quoted for a shell.
    static String mending(JsonNode place) {
        return "sudo lockstep place " + ShellWord.of(place.path("directory").asString());
    }

    private static void entries(JsonNode problems, String what, Findings findings) {
        if (!problems.isEmpty()) {
            JsonNode first = problems.get(0);
            findings.problem(
                    problems.size() + " entries " + what + ", such as "
                            + first.path("path").asString(),
                    first.path("reason").asString());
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

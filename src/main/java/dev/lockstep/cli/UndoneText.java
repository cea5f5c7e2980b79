package dev.lockstep.cli;

import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;

/// Describes the changes that a node has undone, for `status` and `doctor`.
///
/// @param undone that field of the node's status; missing in older builds
record UndoneText(JsonNode undone) {
    private static final String REMEDY = "delete those that nobody needs, or set undone-age (docs/readers.md)";

    /// None if the node has undone nothing.
    List<String> lines() {
        List<String> lines = new ArrayList<>();
        if (number("changes") > 0) {
            lines.add(changes());
        }
        if (number("files") > 0) {
            lines.add(copies());
        }
        if (number("unsent") > 0) {
            lines.add(count("unsent", "version is", "versions are") + " not in the history yet");
        }
        if (isLarge()) {
            lines.add("WARNING: the copies take much room; " + REMEDY);
        }
        return lines;
    }

    void check(Findings findings) {
        if (number("changes") > 0) {
            findings.warning("undone here: " + changes(), "write on a server, or name such files in .lockstepignore");
        }
        if (isLarge()) {
            findings.problem("undone files take much room: " + copies(), REMEDY);
        }
    }

    private String changes() {
        JsonNode last = undone.path("lastWritten");
        return count("changes", "change", "changes") + " since the start"
                + (last.isString() ? ", such as " + last.asString() : "");
    }

    private String copies() {
        JsonNode directory = undone.path("directory");
        return count("files", "copy", "copies") + ", " + Table.size(number("bytes"))
                + (directory.isString() ? ", in " + directory.asString() : "");
    }

    private boolean isLarge() {
        return undone.path("isLarge").asBoolean(false);
    }

    private String count(String field, String one, String many) {
        return number(field) + " " + (number(field) == 1 ? one : many);
    }

    private long number(String field) {
        return undone.path(field).asLong(0);
    }
}

package dev.lockstep.interfaces.cli.health;

import dev.lockstep.interfaces.cli.text.Table;
import dev.lockstep.interfaces.node.status.UndoneStatus;
import java.util.ArrayList;
import java.util.List;

/// Describes the changes that a node has undone, for `status` and `doctor`.
record UndoneText(UndoneStatus undone) {
    private static final String REMEDY = "delete those that nobody needs, or set undone-age (docs/readers.md)";

    /// None if the node has undone nothing.
    List<String> lines() {
        List<String> lines = new ArrayList<>();
        if (undone.changes() > 0) {
            lines.add(changes());
        }
        if (undone.files() > 0) {
            lines.add(copies());
        }
        if (undone.unsent() > 0) {
            lines.add(count(undone.unsent(), "version is", "versions are") + " not in the history yet");
        }
        if (undone.isLarge()) {
            lines.add("WARNING: the copies take much room; " + REMEDY);
        }
        return lines;
    }

    void check(Findings findings) {
        if (undone.changes() > 0) {
            findings.warning("undone here: " + changes(), "write on a server, or name such files in .lockstepignore");
        }
        if (undone.isLarge()) {
            findings.problem("undone files take much room: " + copies(), REMEDY);
        }
    }

    private String changes() {
        return count(undone.changes(), "change", "changes") + " since the start"
                + (undone.lastWritten() == null ? "" : ", such as " + undone.lastWritten());
    }

    private String copies() {
        return count(undone.files(), "copy", "copies") + ", " + Table.size(undone.bytes())
                + (undone.directory().isEmpty() ? "" : ", in " + undone.directory());
    }

    private static String count(long number, String one, String many) {
        return number + " " + (number == 1 ? one : many);
    }
}

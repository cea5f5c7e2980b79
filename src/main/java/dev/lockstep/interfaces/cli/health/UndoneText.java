package dev.lockstep.interfaces.cli.health;

import dev.lockstep.interfaces.cli.text.Table;
import dev.lockstep.interfaces.node.status.UndoneStatus;
import java.util.ArrayList;
import java.util.List;

/// Describes the local changes that a node has reverted ("undone"), for `status` and `doctor`.
record UndoneText(UndoneStatus undone) {
    private static final String REMEDY = "delete the copies that you do not need, or set undone-age to delete them"
            + " automatically (see docs/readers.md)";

    /// Returns the lines for `status`. The list is empty if the node has not reverted any change.
    List<String> lines() {
        List<String> lines = new ArrayList<>();
        if (undone.changes() > 0) {
            lines.add("the node has reverted " + changes());
        }
        if (undone.files() > 0) {
            lines.add(copies());
        }
        if (undone.unsent() > 0) {
            lines.add(count(undone.unsent(), "version is", "versions are") + " not in the history yet");
        }
        if (undone.isLarge()) {
            lines.add("WARNING: the copies of reverted files use a lot of disk space; " + REMEDY);
        }
        return lines;
    }

    void check(Findings findings) {
        if (undone.changes() > 0) {
            findings.warning(
                    "this node has reverted " + changes(),
                    "make changes on a node that is allowed to write, or list these files in .lockstepignore");
        }
        if (undone.isLarge()) {
            findings.problem("the copies of reverted files use a lot of disk space: " + copies(), REMEDY);
        }
    }

    private String changes() {
        return count(undone.changes(), "local change", "local changes") + " since startup"
                + (undone.lastWritten() == null ? "" : ", for example in the file " + undone.lastWritten());
    }

    private String copies() {
        return count(undone.files(), "copy", "copies") + ", " + Table.size(undone.bytes())
                + (undone.directory().isEmpty() ? "" : ", in " + undone.directory());
    }

    private static String count(long number, String one, String many) {
        return number + " " + (number == 1 ? one : many);
    }
}

package dev.lockstep.interfaces.overview;

import dev.lockstep.base.text.Words;
import dev.lockstep.interfaces.node.status.CatchUpStatus;

/// Formats the progress of a node that is catching up, for `join`, `status` and the dashboard.
public record CatchUpText(CatchUpStatus progress) {
    /// Returns a text such as `1 200 of 30 000 files, 9.6 MB of 240 MB, about 48 seconds left`.
    public String line() {
        Long seconds = progress.secondsLeft();
        return Words.digits(progress.files()) + " of " + Words.count(progress.filesTotal(), "file") + ", "
                + Words.bytes(progress.bytes()) + " of " + Words.bytes(progress.bytesTotal())
                + (seconds == null ? "" : ", about " + Words.duration(1000 * seconds) + " left");
    }
}

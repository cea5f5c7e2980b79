package dev.lockstep.cluster.members;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderRoot;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Restores the folder marker, and the directories for staged files and for the history. These can disappear, for
/// example, when a user empties the folder, or overwrites the folder and its extended attributes with a copy from
/// another node. Nothing is written if a different directory is now at the folder's path. Only one thread at a
/// time may use this class.
public final class MarkerKeeper {
    public static final Duration CHECK_EVERY = Duration.ofSeconds(1);
    private static final Logger log = LoggerFactory.getLogger(MarkerKeeper.class);

    private final FolderMarker marker;
    private final FolderRoot folder;
    private final FolderRoot state;
    private final List<RelativePath> directories;
    private boolean isWarned;

    /// @param state the state directory, or `folder` if the state directory is on another file system
    /// @param directories the directories to maintain inside `state`, with parents before their children
    public MarkerKeeper(FolderMarker marker, FolderRoot folder, FolderRoot state, List<RelativePath> directories) {
        this.marker = marker;
        this.folder = folder;
        this.state = state;
        this.directories = directories;
    }

    /// Calls [#restore()] and logs a failure instead of throwing it. Consecutive failures are logged only once.
    public void tryToRestore() {
        try {
            restore();
            isWarned = false;
        } catch (IOException failed) {
            if (!isWarned) {
                log.atWarn()
                        .addKeyValue("cause", failed.getMessage())
                        .log("the folder's marker could not be checked; will retry");
            }
            isWarned = true;
        }
    }

    public void restore() throws IOException {
        if (isWhole() || !folder.isInPlace()) {
            return;
        }
        for (RelativePath directory : directories) {
            if (state.stat(directory) == null) {
                state.mkdir(directory, 0700);
            }
        }
        if (!marker.isOn(folder)) {
            marker.write(folder, state);
            log.atWarn().log("the folder's marker was missing or replaced, and has been restored");
        }
    }

    private boolean isWhole() throws IOException {
        for (RelativePath directory : directories) {
            if (state.stat(directory) == null) {
                return false;
            }
        }
        return marker.isOn(folder);
    }
}

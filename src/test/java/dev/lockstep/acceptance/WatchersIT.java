package dev.lockstep.acceptance;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Checks that the file watchers that `docs/open-files.md` names notice replicated changes.
@Timeout(value = Scripts.MINUTES_MAX, unit = TimeUnit.MINUTES)
final class WatchersIT {
    @Test
    void fileWatchersNoticeChangesFromAnotherServer() throws Exception {
        Scripts.assumeInstalled("inotifywait", "node", "watchmedo", "nginx", "curl");
        Scripts.run("watchers.py");
    }
}

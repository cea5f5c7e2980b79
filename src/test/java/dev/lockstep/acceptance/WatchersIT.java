package dev.lockstep.acceptance;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// The table of `docs/open-files.md`.
@Timeout(value = Scripts.MINUTES_MAX, unit = TimeUnit.MINUTES)
final class WatchersIT {
    @Test
    void programsNoticeChangesOfAnotherServer() throws Exception {
        Scripts.assumeInstalled("inotifywait", "node", "watchmedo", "nginx", "curl");
        Scripts.run("watchers.py");
    }
}

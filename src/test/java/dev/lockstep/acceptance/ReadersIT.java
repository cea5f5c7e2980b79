package dev.lockstep.acceptance;

import dev.lockstep.effort.BeforeRelease;
import dev.lockstep.effort.Effort;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Tests joining a cluster as described in `docs/readers.md` and `docs/moving.md`.
@BeforeRelease
@Timeout(value = Scripts.MINUTES_MAX, unit = TimeUnit.MINUTES)
final class ReadersIT {
    @Test
    void readOnlyNodesAndServersWithOutdatedFilesCanJoin() throws Exception {
        Scripts.assumeRoot();
        Scripts.run("readers.py", Integer.toString(Effort.of(3, 10)), Integer.toString(Effort.of(400, 10_000)));
    }
}

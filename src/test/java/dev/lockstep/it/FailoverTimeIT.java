package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.effort.Effort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Tests how quickly a cluster resumes replication after losing its leader. `./test` runs each `*TimeIT` class
/// while no other test runs.
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class FailoverTimeIT {
    @RegisterExtension
    static final SharedCluster SHARED = new SharedCluster();

    /// The target is two seconds at the 99th percentile. The test allows more, because the build machine may be
    /// busy.
    @Test
    void editReachesBothSurvivorsSoonAfterTheLeaderIsKilled() throws Exception {
        Area area = SHARED.area();
        FailoverMeasurement measurement = new FailoverMeasurement(SHARED.cluster(), area);
        List<Duration> taken = new ArrayList<>();
        for (int round = 0; round < Effort.of(3, 5); round++) {
            taken.add(measurement.round(round));
        }
        System.out.println("leader killed, next edit on both survivors: " + taken);
        area.awaitSameAndKept(Duration.ofMinutes(1));
        assertThat(taken).allMatch(time -> time.compareTo(Duration.ofSeconds(6)) < 0);
        assertThat(FailoverMeasurement.quantile(taken, 0.5)).isLessThan(Duration.ofSeconds(2));
    }
}

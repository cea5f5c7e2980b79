package dev.lockstep.interfaces.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.interfaces.api.json.Responses;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class ServedMirrorsTest {
    private final AtomicLong nanos = new AtomicLong();
    private final ServedMirrors mirrors = new ServedMirrors(nanos::get);

    @Test
    void silentMirrorIsForgottenButALongDownloadCountsAsLag() {
        assertThat(List.of("silent", "downloading")).allMatch(mirrors::tryEnter);
        mirrors.leave("silent");
        mirrors.setBehind("downloading", true);
        assertThat(mirrors.count().served()).isEqualTo(2);

        nanos.addAndGet(Duration.ofSeconds(31).toNanos());
        mirrors.setBehind("downloading", true);
        assertThat(mirrors.count()).isEqualTo(new Responses.MirrorCount(1, 800, 1, 31_000));

        mirrors.setBehind("downloading", false);
        assertThat(mirrors.count()).isEqualTo(new Responses.MirrorCount(1, 800, 0, 0));
    }
}

package dev.lockstep.interfaces.cli.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.interfaces.cli.text.Amount;
import dev.lockstep.interfaces.node.config.RateLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class RateSettingsTest {
    @TempDir
    private Path home;

    @ParameterizedTest
    @CsvSource({
        "0,0",
        "8Mbit,1000000",
        "8 Mbit/s,1000000",
        "1.5mbps,187500",
        "500kbit,62500",
        "1MB,1048576",
        "200 KB/s,204800"
    })
    void ratesAreParsedInCommonUnits(String text, long bytesPerSecond) {
        assertThat(Amount.rate(text)).isEqualTo(bytesPerSecond);
    }

    @ParameterizedTest
    @ValueSource(strings = {"8", "8M", "8Mb", "fast", "-1Mbit", ""})
    void ambiguousOrMalformedRateIsRejected(String text) {
        assertThatThrownBy(() -> Amount.rate(text)).hasMessageContaining("write it like 8Mbit");
    }

    @Test
    void savingTheConfigFileAppliesValidRateLimitsImmediately() throws Exception {
        Path file = home.resolve("lockstep.toml");
        String node = "id = 'a'\nfolder = '" + home.resolve("shared") + "'\nlisten = '10.0.0.1:8001'\n";
        save(file, node + "send-rate = '8Mbit'", 1);
        Supplier<RateLimits> limits = NodeOptions.of(file).configured(null).tuning()::rates;
        assertThat(limits.get()).isEqualTo(new RateLimits(1_000_000, 0));

        save(file, node + "receive-rate = '16Mbit'", 2);
        assertThat(limits.get()).isEqualTo(new RateLimits(0, 2_000_000));

        save(file, node + "receive-rate = '1kbit'", 3);
        assertThat(limits.get()).isEqualTo(new RateLimits(0, 2_000_000));
    }

    private static void save(Path file, String text, int second) throws IOException {
        Files.setLastModifiedTime(Files.writeString(file, text), FileTime.fromMillis(second * 1000L));
    }
}

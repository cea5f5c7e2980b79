package dev.lockstep.base.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

final class LimitsTest {
    static List<Limits.Pair> table() {
        return Limits.TABLE;
    }

    @ParameterizedTest
    @MethodSource("table")
    void eachPayloadSizeLimitFitsWithinTheLimitOfItsContainer(Limits.Pair pair) {
        assertThat(pair.innerBytes() + pair.spareBytes())
                .as("%s fits into %s", pair.inner(), pair.outer())
                .isLessThanOrEqualTo(pair.outerBytes());
    }
}

package dev.lockstep.cluster.members.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.Address;
import dev.lockstep.disk.state.InvalidConfiguration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SeedsTest {
    @Test
    void spacesAndDuplicateHostsAreIgnored() throws InvalidConfiguration {
        assertThat(Seeds.parse(" web1, web2:8005 web1,[fd00::1],fd00::2,[fd00::3]:8006,"))
                .hasToString("web1,web2:8005,fd00::1,fd00::2,[fd00::3]:8006");
    }

    @Test
    void hostsWithoutAPortUseThePortOfThisNode() throws InvalidConfiguration {
        assertThat(Seeds.parse("10.0.0.2,10.0.0.1:8005").resolve(Address.parse("10.0.0.9:8002")))
                .map(Address::toString)
                .containsExactly("10.0.0.2:8002", "10.0.0.1:8005");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", ",", "http://web1", "web1:99999", "web1:", "web1:http", "web1;web2"})
    void malformedHostListIsRefused(String text) {
        assertThatThrownBy(() -> Seeds.parse(text)).hasMessageContainingAll("--with", "web1");
    }
}

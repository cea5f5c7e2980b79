package dev.lockstep.interfaces.cli.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ProxySettingsTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "s1.example.com|''|true",
                "localhost|''|false",
                "127.0.0.2|''|false",
                "[::1]|''|false",
                "s1.example.com|*|false",
                "s1.example.com|other, .Example.com|false",
                "s1.example.com|example.com|false",
                "s1.example.com|ample.com|true",
                "s1|s1:9443|false",
                "s1|s1:80|true",
                "10.1.2.3|10.0.0.0/8|false",
                "11.1.2.3|10.0.0.0/8|true",
                "[fd00::1]|fd00::1|false"
            })
    void loopbackAndExceptionsBypassTheProxy(String host, String exceptions, boolean usesProxy) {
        ProxySettings settings = new ProxySettings(Map.of("HTTPS_PROXY", "proxy:3128", "no_proxy", exceptions));

        assertThat(settings.proxyFor(URI.create("https://" + host + ":9443")))
                .isEqualTo(Optional.of(URI.create("http://proxy:3128")).filter(_ -> usesProxy));
    }

    @Test
    void invalidVariableIsRefusedWithoutShowingItsPassword() {
        assertThatThrownBy(() -> new ProxySettings(Map.of("https_proxy", "http://me:top secret@proxy"))
                        .proxyFor(URI.create("https://s1")))
                .hasMessageContaining("https_proxy")
                .hasMessageNotContaining("secret");
    }
}

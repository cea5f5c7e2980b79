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
                .isEqualTo(Optional.of(new ProxyAddress(ProxyAddress.Protocol.HTTP, "proxy", 3128, "", ""))
                        .filter(_ -> usesProxy));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "http://my_proxy:3128/|http://my_proxy:3128|''|''",
                "HTTP://proxy|http://proxy:1080|''|''",
                "https://me@[fd00::1]|https://[fd00::1]:443|me|''",
                "socks5h://m%3Ae:a+b:%40@my_proxy:9|socks5://my_proxy:9|m:e|a+b:@"
            })
    void urlsOfCurlAreAccepted(String url, String shown, String user, String password) {
        assertThat(ProxyAddress.parse(url))
                .hasToString(shown)
                .extracting(ProxyAddress::user, ProxyAddress::password)
                .containsExactly(user, password);
    }

    @Test
    void invalidVariableIsRefusedWithoutShowingItsPassword() {
        assertThatThrownBy(() -> new ProxySettings(Map.of("https_proxy", "http://me:top secret@proxy"))
                        .proxyFor(URI.create("https://s1")))
                .hasMessageContaining("https_proxy")
                .hasMessageNotContaining("secret");
    }
}

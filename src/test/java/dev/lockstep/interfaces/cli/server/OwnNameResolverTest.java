package dev.lockstep.interfaces.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import org.junit.jupiter.api.Test;

final class OwnNameResolverTest {
    /// If an `InetAddress` has no host name attached, `getHostName` blocks on a reverse DNS lookup. The test
    /// reads the name with `toString`, because that method never makes a lookup.
    @Test
    void fallbackAddressKeepsTheHostNameIfDnsFails() throws Exception {
        List<InetAddress> found = OwnNameResolver.promptly("web1", () -> {
            throw new UnknownHostException("web1");
        });

        assertThat(found).singleElement().asString().startsWith("web1/");
    }
}

package dev.lockstep.interfaces.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import org.junit.jupiter.api.Test;

final class OwnNameResolverTest {
    /// Asked for the name of an address that has none, Java waits for a reverse lookup. `toString` makes none.
    @Test
    void addressHasTheMachinesNameAlsoWithoutDns() throws Exception {
        List<InetAddress> found = OwnNameResolver.promptly("web1", () -> {
            throw new UnknownHostException("web1");
        });

        assertThat(found).singleElement().asString().startsWith("web1/");
    }
}

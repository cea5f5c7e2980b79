package dev.lockstep.cluster.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.cluster.consensus.NodeKey;
import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class KeyFileTest {
    @TempDir
    private Path state;

    /// The state directory may be inside a directory that the service does not own, such as a user's home
    /// directory. The service then needs a Linux capability to read the key.
    @Test
    void anotherUserCanReadTheKeyWithCapDacOverride() throws Exception {
        assumeTrue(System.getProperty("user.name").equals("root"), "only root can give capabilities");
        NodeKey made = KeyFile.readOrMake(new DurableFiles(), state);
        Process service = new ProcessBuilder(
                        "setpriv",
                        "--reuid=nobody",
                        "--clear-groups",
                        "--inh-caps=+dac_override",
                        "--ambient-caps=+dac_override",
                        Path.of(System.getProperty("java.home"), "bin/java").toString(),
                        "-cp",
                        System.getProperty("java.class.path"),
                        KeyFileTest.class.getName(),
                        state.toString())
                .redirectErrorStream(true)
                .start();
        assertThat(new String(service.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                .contains(made.store().value());
    }

    static void main(String[] arguments) throws IOException {
        System.out.println(KeyFile.read(Path.of(arguments[0])).map(NodeKey::store));
    }
}

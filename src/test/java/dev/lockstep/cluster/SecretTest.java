package dev.lockstep.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.consensus.PeerCalls;
import dev.lockstep.model.Bytes;
import dev.lockstep.model.StoreId;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SecretTest {
    private static final String OLD = "0123456789abcdef".repeat(2);
    private static final String NEW = "fedcba9876543210".repeat(2);
    private static final StoreId ONE = new StoreId("1".repeat(32));
    private static final StoreId TWO = new StoreId("2".repeat(32));
    private static final StoreId THIRD = new StoreId("3".repeat(32));
    private static final Bytes MESSAGE = Bytes.utf8("message");

    @TempDir
    private Path home;

    private Secret secret(String text) throws IOException {
        return new Secret(Files.writeString(Files.createTempFile(home, "secret", ""), text));
    }

    @Test
    void proofHoldsOnlyFromItsSenderToItsReceiver() throws IOException {
        Secret secret = secret(OLD);
        Bytes proven = secret.prove(MESSAGE, ONE, TWO);

        assertThat(secret.check(proven, ONE, TWO)).isEqualTo(MESSAGE);
        assertThat(proven.toUtf8()).doesNotContain(OLD);
        assertThatThrownBy(() -> secret.check(proven, THIRD, TWO)).isInstanceOf(PeerCalls.Refused.class);
        assertThatThrownBy(() -> secret.check(proven, ONE, THIRD)).isInstanceOf(PeerCalls.Refused.class);
        assertThatThrownBy(() -> secret.check(proven, TWO, ONE)).isInstanceOf(PeerCalls.Refused.class);
    }

    @Test
    void secretIsChangedByWayOfAFileWithBoth() throws IOException {
        Secret member = secret(OLD + "\n" + NEW + "\n");
        Bytes byOld = secret(OLD).prove(MESSAGE, ONE, TWO);
        assertThat(member.check(byOld, ONE, TWO)).isEqualTo(MESSAGE);
        assertThat(secret(NEW).check(member.prove(MESSAGE, TWO, ONE), TWO, ONE)).isEqualTo(MESSAGE);

        Files.writeString(member.file(), NEW);
        assertThatThrownBy(() -> member.check(byOld, ONE, TWO)).hasMessageContaining("no secret in common");
    }

    @ParameterizedTest
    @ValueSource(strings = {"UTF-8", "UTF-16LE"})
    void fileSavedOnWindowsIsTheSameSecret(String charset) throws IOException {
        Path file =
                Files.write(home.resolve("saved"), ("\ufeff" + OLD + " \r\n\r\n").getBytes(Charset.forName(charset)));
        assertThat(new Secret(file).check(secret(OLD).prove(MESSAGE, ONE, TWO), ONE, TWO))
                .isEqualTo(MESSAGE);
    }

    @Test
    void unusableFileIsRefusedWithTheWayOut() throws IOException {
        Path large = Files.write(home.resolve("large"), OLD.repeat(1000).getBytes(StandardCharsets.UTF_8));
        for (Secret one : new Secret[] {
            secret(""), secret(OLD + "\nshort"), new Secret(large), new Secret(home), new Secret(home.resolve("none"))
        }) {
            assertThatThrownBy(one::require).hasMessageContainingAll(one.file().toString(), "openssl rand -hex 32");
        }
    }
}

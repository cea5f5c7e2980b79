package dev.lockstep.interfaces.api.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class AccessTest {
    @TempDir
    private Path state;

    private Instant now = Instant.ofEpochMilli(1_000_000);

    private Access open() throws IOException {
        return Access.open(new DurableFiles(), state, () -> now);
    }

    @Test
    void credentialIsStoredWithoutItsPlainTextSecret() throws Exception {
        String secret = open().add("backup", Role.READ);
        Access access = open();
        assertThat(access.ofSecret(secret).map(Person::role)).contains(Role.READ);
        assertThat(access.ofSecret(secret + "0")).isEmpty();
        assertThat(access.list()).isEqualTo(Map.of("backup", "read"));
        assertThat(Files.readString(state.resolve("access")))
                .contains("backup read")
                .doesNotContain(secret);
    }

    @Test
    void removedAndReplacedCredentialsAreRefused() throws Exception {
        Access access = open();
        String first = access.add("deploy", Role.WRITE);
        String second = access.add("deploy", Role.ADMIN);
        assertThat(access.ofSecret(first)).isEmpty();
        assertThat(access.ofSecret(second).map(Person::role)).contains(Role.ADMIN);
        assertThat(access.remove("deploy")).isTrue();
        assertThat(access.remove("deploy")).isFalse();
        assertThat(access.ofSecret(second)).isEmpty();
    }

    @Test
    void signInLinkWorksOnlyOnceAndExpires() throws Exception {
        Access access = open();
        String link = access.link(new Person("alice", Role.WRITE));
        String session = access.signIn(link).orElseThrow();
        assertThat(access.ofSession(session).map(Person::role)).contains(Role.WRITE);
        assertThat(access.signIn(link)).isEmpty();
        assertThat(access.ofSession(link)).isEmpty();

        String late = access.link(new Person("alice", Role.ADMIN));
        now = now.plus(Access.LINK_LIFE).plusMillis(1);
        assertThat(access.signIn(late)).isEmpty();
        now = now.plus(Access.SESSION_LIFE);
        assertThat(access.ofSession(session)).isEmpty();
    }

    @Test
    void namesThatWouldCorruptTheCredentialsFileAreRefused() throws Exception {
        Access access = open();
        for (String name : new String[] {"", "a b", "a\nb admin", "x".repeat(65)}) {
            assertThatThrownBy(() -> access.add(name, Role.READ)).isInstanceOf(IllegalArgumentException.class);
        }
    }
}

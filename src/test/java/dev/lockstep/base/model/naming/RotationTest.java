package dev.lockstep.base.model.naming;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Name;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RotationTest {
    @ParameterizedTest
    @CsvSource({
        "app.log, app.log.1",
        "app.log.9, app.log.10",
        "out, out-20260101",
        "app.txt, app-2026-01-01T10-00-00.000.txt",
        "access.log, access.log.old",
        "a.1.gz, a.2.gz"
    })
    void logRotationIsRecognizedFromTheFileNames(String from, String to) {
        assertThat(Rotation.is(Name.of(from), Name.of(to))).isTrue();
    }

    @ParameterizedTest
    @CsvSource({
        "app.log, app.log~",
        "app.log, app.log",
        "scene.blend, scene.blend1",
        "login.php, login.php.bak",
        "data.4711, data",
        "shop-2026.sql.4711, shop-2026.sql",
        "a.1, b.2"
    })
    void backupAndTemporaryRenamesDoNotCountAsLogRotation(String from, String to) {
        assertThat(Rotation.is(Name.of(from), Name.of(to))).isFalse();
    }
}

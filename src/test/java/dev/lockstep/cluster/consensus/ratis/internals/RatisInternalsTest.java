package dev.lockstep.cluster.consensus.ratis.internals;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

final class RatisInternalsTest {
    @Test
    void bundledRatisHasAllInternalMembers() {
        assertThatCode(RatisInternals::requireSupportedVersion).doesNotThrowAnyException();
    }

    @Test
    void noFinalFieldIsAssigned() throws IOException, ReflectiveOperationException {
        Path source = Path.of("src/main/java", RatisInternals.class.getName().replace('.', '/') + ".java");
        List<String> assigned = Pattern.compile("(\\w+)\\s*\\.set\\(")
                .matcher(Files.readString(source))
                .results()
                .map(call -> call.group(1))
                .toList();

        assertThat(assigned).isNotEmpty();
        for (String name : assigned) {
            Field constant = RatisInternals.class.getDeclaredField(name);
            constant.setAccessible(true);
            assertThat(Modifier.isFinal(((Field) constant.get(null)).getModifiers()))
                    .as(name)
                    .isFalse();
        }
    }
}

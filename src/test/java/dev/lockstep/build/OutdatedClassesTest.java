package dev.lockstep.build;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.it.Shell;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests `scripts/build/outdated.sh` with dummy source and class files.
final class OutdatedClassesTest {
    @TempDir
    private Path home;

    @BeforeEach
    void build() throws Exception {
        Shell.in(Path.of("").toAbsolutePath(), "cp --parents scripts/build/outdated.sh '" + home + "'");
        Shell.in(home, """
                make() { install -D /dev/null "$2"; echo "$3" > "$2"; touch -d "2020-01-0$1" "$2"; }
                make 1 src/main/protobuf/lockstep.proto ''
                for name in Edited User Other; do make 1 src/main/java/dev/$name.java ''; done
                make 1 src/test/java/dev/EditedTest.java ''
                make 1 target/generated-sources/protobuf/dev/lockstep/base/wire/Wire.java ''
                make 2 target/classes/dev/lockstep/base/wire/Wire.class ''
                make 2 target/classes/dev/Edited.class dev/Edited
                make 2 target/classes/dev/User.class dev/User
                make 2 'target/classes/dev/User$Inner.class' 'dev/User dev/Edited$Nested'
                make 2 target/classes/dev/Other.class 'dev/Other dev/User'
                make 2 target/test-classes/dev/EditedTest.class dev/Edited
                make 2 target/maven-status/default-compile/inputFiles.lst 'the sources'
                """);
    }

    private List<String> classesAfter(String change) throws Exception {
        return Shell.in(
                        home,
                        change + "; scripts/build/outdated.sh; find target/*classes -name '*.class' -printf '%f\\n'")
                .lines()
                .toList();
    }

    @Test
    void noClassFileIsDeletedIfNoSourceChanged() throws Exception {
        assertThat(classesAfter("true")).hasSize(6);
        assertThat(home.resolve("target/maven-status/default-compile/inputFiles.lst"))
                .hasContent("the sources");
    }

    @Test
    void editingASourceFileDeletesTheAffectedClassFiles() throws Exception {
        assertThat(classesAfter("touch src/main/java/dev/Edited.java"))
                .containsExactlyInAnyOrder("Other.class", "Wire.class");
        assertThat(home.resolve("target/maven-status/default-compile/inputFiles.lst"))
                .hasContent("outdated");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"rm src/main/java/dev/Other.java", "touch src/main/protobuf/lockstep.proto", "touch pom.xml"})
    void buildRecompilesEverythingAfterSourceDeletionsAndPomOrProtobufEdits(String change) throws Exception {
        assertThat(classesAfter(change)).isEmpty();
    }
}

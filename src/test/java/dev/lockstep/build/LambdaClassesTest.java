package dev.lockstep.build;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.it.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the step of the build that turns lambda expressions into classes. The integration tests run its result for
/// the whole program.
final class LambdaClassesTest {
    private static final Path PROGRAM =
            Path.of("src/dist/java/dev/lockstep/dist/LambdaClasses.java").toAbsolutePath();

    private static final String SAMPLE = """
            import java.lang.annotation.*;
            import java.util.*;
            import java.util.function.*;

            public class Sample {
                private final String field = "field";

                private class Inner {
                    Supplier<String> outer() { return () -> field; }
                }

                interface Named {
                    default Supplier<String> name() { return () -> "default " + (this != null); }
                }

                @Retention(RetentionPolicy.RUNTIME)
                @Target(ElementType.TYPE_USE)
                @interface Marked {}

                void main() {
                    @Marked long wide = 1L << 40;
                    double half = field.isEmpty() ? 0 : 0.5;
                    LongUnaryOperator adding = number -> number + wide + (long) (4 * half);
                    show(adding, adding.applyAsLong(1));
                    Supplier<String> outer = new Inner().outer();
                    show(outer, outer.get());
                    Supplier<String> named = new Named() {}.name();
                    show(named, named.get());
                    Function<String, StringBuilder> constructor = StringBuilder::new;
                    show(constructor, constructor.apply("new"));
                    List<String> list = new ArrayList<>();
                    Consumer<String> ignoringResult = list::add;
                    ignoringResult.accept("added");
                    show(ignoringResult, list);
                    Function<String, Integer> boxing = String::length;
                    show(boxing, boxing.apply("boxed"));
                }

                static void show(Object lambda, Object result) {
                    System.out.println((lambda.getClass().isHidden() ? "hidden: " : "class: ") + result);
                }
            }
            """;

    @TempDir
    private Path home;

    @Test
    void lambdasBecomeClassesThatBehaveAsBefore() throws Exception {
        Path source = Files.writeString(home.resolve("Sample.java"), SAMPLE);
        Path jar = home.resolve("sample.jar");
        tool("javac", "-d", home.resolve("classes").toString(), source.toString());
        tool("jar", "cf", jar.toString(), "-C", home.resolve("classes").toString(), ".");

        java(PROGRAM.toString(), jar.toString());

        assertThat(java("-cp", jar.toString(), "Sample").lines())
                .containsExactly(
                        "class: 1099511627779",
                        "class: field",
                        "class: default true",
                        "class: new",
                        "class: [added]",
                        "hidden: 5");

        // A new jar would invalidate the ahead-of-time caches.
        Files.setLastModifiedTime(jar, FileTime.fromMillis(0));
        java(PROGRAM.toString(), jar.toString());
        assertThat(Files.getLastModifiedTime(jar).toMillis()).isZero();
    }

    private static void tool(String name, String... arguments) {
        assertThat(ToolProvider.findFirst(name).orElseThrow().run(System.out, System.err, arguments))
                .isZero();
    }

    private String java(String... arguments) throws Exception {
        List<String> command =
                new ArrayList<>(List.of(System.getProperty("java.home") + "/bin/java", "-XX:TieredStopAtLevel=1"));
        command.addAll(List.of(arguments));
        Shell.Ended ended = Shell.run(home, command, Duration.ofMinutes(2));
        assertThat(ended.code()).as(ended.output()).isZero();
        return ended.output();
    }
}

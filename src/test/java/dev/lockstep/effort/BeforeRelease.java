package dev.lockstep.effort;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/// Marks a long integration test of a package, a platform or a whole set-up. `./test --release` runs such tests, and
/// `./test --all` and `mvn verify` leave them out.
@Tag("release")
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
public @interface BeforeRelease {}

package dev.lockstep.effort;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// Marks a long integration test of a package, a platform or a whole set-up. `./test --release` runs such tests, and
/// `./test --all` leaves them out.

@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
public @interface BeforeRelease {}

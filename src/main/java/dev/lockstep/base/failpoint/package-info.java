/// Named points at which a test can kill the process, delay it, or make an operation fail. The system property
/// `lockstep.failpoints` configures the points. Without that property they do nothing.
///
/// [Invariant] stops the node if its own state is inconsistent.
@NullMarked
package dev.lockstep.base.failpoint;

import org.jspecify.annotations.NullMarked;

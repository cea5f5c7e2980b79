/// Named points at which a test can kill, delay or fail the process. In: the system property `lockstep.failpoints`;
/// without it they do nothing.
@NullMarked
package dev.lockstep.base.failpoint;

import org.jspecify.annotations.NullMarked;

/// System calls through the foreign function interface, on x86-64 and aarch64. In: numbers and addresses. Out: the
/// kernel's results and errors.
@NullMarked
package dev.lockstep.disk.linux;

import org.jspecify.annotations.NullMarked;

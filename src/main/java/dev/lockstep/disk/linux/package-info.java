/// Makes Linux system calls through the foreign function interface, on x86-64 and aarch64. Callers pass numbers
/// and addresses, and get back the kernel's results and errors.
@NullMarked
package dev.lockstep.disk.linux;

import org.jspecify.annotations.NullMarked;

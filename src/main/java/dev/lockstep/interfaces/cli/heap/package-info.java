/// Sizes the Java heap of a long-running process, which is a node or a mirror. The input is the JVM's statistics
/// about its collections. The output is explicit collections and changed options of the JVM.
///
/// May use only the base layer.
@NullMarked
package dev.lockstep.interfaces.cli.heap;

import org.jspecify.annotations.NullMarked;

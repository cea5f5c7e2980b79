/// Tests of the build itself, such as its static checks and scripts, and the summary that `./test` prints.
@NullMarked
package dev.lockstep.build;

import org.jspecify.annotations.NullMarked;

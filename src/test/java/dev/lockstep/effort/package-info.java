/// How many rounds tests make.
@NullMarked
package dev.lockstep.effort;

import org.jspecify.annotations.NullMarked;

/// Recognizes file names and link targets that have a special meaning, such as lock files and conflict copies.
@NullMarked
package dev.lockstep.base.model.naming;

import org.jspecify.annotations.NullMarked;

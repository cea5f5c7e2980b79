/// Contains only the main class, whose name service files and scripts depend on. The commands are in
/// `interfaces.cli`.
@NullMarked
package dev.lockstep.cli;

import org.jspecify.annotations.NullMarked;

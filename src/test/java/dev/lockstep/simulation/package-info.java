/// A deterministic simulator that runs a whole cluster in one thread, with one virtual clock. Every delay,
/// ordering and random choice is derived from a seed, so the same seed always reproduces the same run.
/// `docs/inside/simulation.md` describes the simulated faults and the invariants that are checked.
@NullMarked
package dev.lockstep.simulation;

import org.jspecify.annotations.NullMarked;

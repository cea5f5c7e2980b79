package dev.lockstep.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/// An undo log of the operations that are not durable yet. A power loss rolls back a random number of these
/// operations, starting with the newest.
final class SimulatedJournal {
    private final List<List<Runnable>> operations = new ArrayList<>();

    /// Begins an atomic operation. All changes that are recorded until the next call of this method survive a
    /// power loss together, or are lost together.
    void begin() {
        operations.add(new ArrayList<>());
    }

    void note(Runnable undo) {
        operations.getLast().add(undo);
    }

    boolean isEmpty() {
        return operations.isEmpty();
    }

    /// Makes all operations durable.
    void commit() {
        operations.clear();
    }

    /// Keeps a prefix of the operations and rolls back the rest. Keeping all, keeping none and keeping a random
    /// number are equally likely.
    void losePower(RandomGenerator random) {
        int kept = switch (random.nextInt(3)) {
            case 0 -> 0;
            case 1 -> operations.size();
            default -> random.nextInt(operations.size() + 1);
        };
        for (List<Runnable> operation :
                operations.subList(kept, operations.size()).reversed()) {
            operation.reversed().forEach(Runnable::run);
        }
        operations.clear();
    }
}

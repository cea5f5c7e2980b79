package dev.lockstep.simulation;

import dev.lockstep.base.model.Bytes;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;

/// Tracks the content of a file at its last sync, and the writes since then. A power loss may lose any of those
/// writes.
final class Unsynced {
    private static final int BLOCK_BYTES = 4096;

    private Bytes durable = Bytes.EMPTY;
    /// The states of the file since its last sync, oldest first.
    private final List<Written> since = new ArrayList<>();

    /// Whether a program wrote the synced content, and no node has written to the file since.
    private boolean isDurableOfUser;

    /// The content of the file after a write or a truncation.
    private record Written(Bytes bytes, boolean isByUser) {}

    void written(byte[] bytes, boolean isByUser) {
        since.add(new Written(Bytes.wrap(bytes), isByUser));
        isDurableOfUser &= isByUser;
    }

    int writes() {
        return since.size();
    }

    /// Keeps the first `writes` unsynced writes, and discards the later ones as if they had never happened.
    void keep(int writes) {
        since.subList(writes, since.size()).clear();
    }

    boolean isOfUser() {
        return since.stream().anyMatch(Written::isByUser);
    }

    /// Returns whether the file is exactly as a program had left it at the last sync, with no trace of a later write.
    boolean isAsUserSynced() {
        return since.isEmpty() && isDurableOfUser;
    }

    void synced(byte[] bytes) {
        isDurableOfUser = since.isEmpty() ? isDurableOfUser : since.getLast().isByUser();
        durable = Bytes.wrap(bytes);
        since.clear();
    }

    /// Returns the bytes that the file contains after a power loss. The result is the latest content, the last
    /// synced content, a state between these two, or a mixture of old and new blocks.
    byte[] remnant(RandomGenerator random) {
        if (since.isEmpty()) {
            return durable.unsafeArray();
        }
        byte[] last = since.getLast().bytes().unsafeArray();
        byte[] old = cut(durable, since);
        return switch (random.nextInt(6)) {
            case 0, 1 -> old;
            case 2, 3 -> last;
            case 4 -> {
                int number = random.nextInt(since.size());
                yield cut(since.get(number).bytes(), since.subList(number, since.size()));
            }
            default -> torn(old, last, random);
        };
    }

    /// Truncates `bytes` to the smallest size among the `later` states of the file. The file system journals a
    /// truncation, so the truncation survives a power loss.
    private static byte[] cut(Bytes bytes, List<Written> later) {
        int size = bytes.size();
        for (Written one : later) {
            size = Math.min(size, one.bytes().size());
        }
        return Arrays.copyOf(bytes.unsafeArray(), size);
    }

    /// Returns the bytes of a file of which only some new blocks have reached the disk. The other blocks have
    /// their old bytes, or zeros where the file grew. The file may also be shorter than its latest size.
    private static byte[] torn(byte[] old, byte[] last, RandomGenerator random) {
        byte[] torn = Arrays.copyOf(old, last.length);
        for (int at = 0; at < last.length; at += BLOCK_BYTES) {
            if (random.nextBoolean()) {
                System.arraycopy(last, at, torn, at, Math.min(BLOCK_BYTES, last.length - at));
            }
        }
        int blocks = random.nextInt(1 + last.length / BLOCK_BYTES);
        int size = Math.max(old.length, blocks * BLOCK_BYTES);
        return random.nextBoolean() ? torn : Arrays.copyOf(torn, size);
    }
}

package dev.lockstep.disk.linux;

import java.util.concurrent.atomic.AtomicReferenceArray;

/// Keeps some [Scratch]es for reuse. If a slot is in use, a new scratch is allocated instead of waiting.
/// Any thread, including virtual ones.
public final class ScratchPool {
    private static final int SLOTS = 16;

    /// Two for each thread: a rename has two paths.
    private final AtomicReferenceArray<Scratch> slots = new AtomicReferenceArray<>(2 * SLOTS);

    public Scratch take() {
        Scratch kept = slots.getAndSet(slot(), null);
        kept = kept == null ? slots.getAndSet(SLOTS + slot(), null) : kept;
        return kept == null ? new Scratch() : kept;
    }

    public void give(Scratch scratch) {
        if (!slots.compareAndSet(slot(), null, scratch)) {
            slots.setRelease(SLOTS + slot(), scratch);
        }
    }

    private static int slot() {
        return (int) Thread.currentThread().threadId() & SLOTS - 1;
    }
}

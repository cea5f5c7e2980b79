package dev.lockstep.disk.linux;

import java.util.concurrent.atomic.AtomicReferenceArray;

/// A small pool of reusable [Scratch] buffers. If the calling thread's slots are empty, a new buffer is
/// allocated, so no caller ever waits. Thread-safe, also for virtual threads.
public final class ScratchPool {
    private static final int SLOTS = 16;

    /// Each thread uses two slots, because a rename needs two buffers for its two paths.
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

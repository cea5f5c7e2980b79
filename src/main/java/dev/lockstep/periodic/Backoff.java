package dev.lockstep.periodic;

import java.time.Duration;

/// Exponential backoff for one wait: each pause is twice as long as the last, up to a bound. One thread.
public final class Backoff {
    private final Duration pauseMax;
    private Duration next;

    /// @param first above zero, and at most `pauseMax`
    public Backoff(Duration first, Duration pauseMax) {
        if (!first.isPositive() || first.compareTo(pauseMax) > 0) {
            throw new IllegalArgumentException("no backoff from " + first + " to " + pauseMax);
        }
        this.next = first;
        this.pauseMax = pauseMax;
    }

    public void pause() throws InterruptedException {
        Thread.sleep(take());
    }

    /// The length of the next pause, which then counts as made.
    Duration take() {
        Duration pause = next;
        Duration doubled = pause.multipliedBy(2);
        next = doubled.compareTo(pauseMax) < 0 ? doubled : pauseMax;
        return pause;
    }
}

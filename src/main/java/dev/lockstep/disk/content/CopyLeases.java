package dev.lockstep.disk.content;

import dev.lockstep.base.model.Digest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Tracks leases on staged copies, for both roles that a node can have. A proposer claims a content for as long
/// as it relies on the copies that other nodes hold. A holder keeps its copy while any proposer claims the
/// content. The holder may end the lease on an unclaimed copy, unless a proposer has asked for the copy again in
/// the meantime. Thread-safe.
public final class CopyLeases {
    private final Set<Digest> claimed = ConcurrentHashMap.newKeySet();
    /// The lock on this list also guards the state of the observers. The lock is held while a copy is moved or
    /// deleted, because a proposer must never be told about a copy that is about to be removed.
    private final List<Observer> observers = new ArrayList<>();

    @FunctionalInterface
    public interface Ending {
        void run() throws IOException;
    }

    /// Claims a content that this node is about to propose, so that the holders keep their copies.
    public void claim(Digest content) {
        claimed.add(content);
    }

    public void release(Digest content) {
        claimed.remove(content);
    }

    public boolean isClaimed(Digest content) {
        return claimed.contains(content);
    }

    /// Renews the lease on a copy. Call this before telling a proposer that this node has the content.
    public void renew(Digest content) {
        synchronized (observers) {
            for (Observer one : observers) {
                one.unrenewed.remove(content);
            }
        }
    }

    /// Call this once for each background loop that ends leases.
    public Observer newObserver() {
        synchronized (observers) {
            observers.add(new Observer());
            return observers.getLast();
        }
    }

    /// Detects whether a lease is renewed after this node has asked the members for their claims, but before it
    /// ends the lease.
    public final class Observer {
        private final Set<Digest> unrenewed = new HashSet<>();

        private Observer() {}

        /// Starts to watch these copies for renewals, and stops watching all other copies.
        ///
        /// @return the copies that were watched before this call and have not been renewed
        public Set<Digest> observe(Collection<Digest> copies) {
            synchronized (observers) {
                Set<Digest> before = new HashSet<>(unrenewed);
                unrenewed.clear();
                unrenewed.addAll(copies);
                return before;
            }
        }

        /// Runs the action that ends the lease, unless the lease was renewed since [#observe].
        public void end(Digest content, Ending ending) throws IOException {
            synchronized (observers) {
                if (unrenewed.remove(content)) {
                    ending.run();
                }
            }
        }
    }
}

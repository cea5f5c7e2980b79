package dev.lockstep.disk.content;

import dev.lockstep.base.model.Digest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// The two sides of a lease on a staged copy. A holder keeps the copy while a proposer claims it. It may end the lease
/// of a copy that nobody has claimed, unless a proposer has asked for the copy again since. Thread-safe.
public final class CopyLeases {
    private final Set<Digest> claimed = ConcurrentHashMap.newKeySet();
    /// Its lock also guards the observers, even while a copy is moved: no proposer must learn of a copy that is about
    /// to go.
    private final List<Observer> observers = new ArrayList<>();

    @FunctionalInterface
    public interface Ending {
        void run() throws IOException;
    }

    /// This node is about to propose a content that is in no file of its folder.
    public void claim(Digest content) {
        claimed.add(content);
    }

    public void release(Digest content) {
        claimed.remove(content);
    }

    public boolean isClaimed(Digest content) {
        return claimed.contains(content);
    }

    /// To be called before a proposer learns that this node has the content.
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

    /// Detects the renewals between the question for claims and the end of a lease.
    public final class Observer {
        private final Set<Digest> unrenewed = new HashSet<>();

        private Observer() {}

        /// Notes the renewals of these copies from now on, and of no others.
        ///
        /// @return those that were noted before, and have not been renewed
        public Set<Digest> observe(Collection<Digest> copies) {
            synchronized (observers) {
                Set<Digest> before = new HashSet<>(unrenewed);
                unrenewed.clear();
                unrenewed.addAll(copies);
                return before;
            }
        }

        /// Runs the ending, unless the lease was renewed since [#observe].
        public void end(Digest content, Ending ending) throws IOException {
            synchronized (observers) {
                if (unrenewed.remove(content)) {
                    ending.run();
                }
            }
        }
    }
}

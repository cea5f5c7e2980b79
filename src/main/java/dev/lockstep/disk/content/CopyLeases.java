package dev.lockstep.disk.content;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Digest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Prevents the removal of file data that a pending proposal depends on. Before a node proposes a large file, it
/// copies the data to other nodes. The proposing node "claims" the data for as long as it needs those copies.
///
/// A node that stores such a copy grants a "lease" on it. That node may end the lease and remove the copy only if
/// no node claims the data, and no node has asked for the copy again in the meantime. This class tracks both this
/// node's claims and its leases. Thread-safe.
public final class CopyLeases {
    private final Set<Digest> claimed = ConcurrentHashMap.newKeySet();
    /// The registered observers. The lock on this list also guards their state. The lock is held while a stored
    /// copy of a file is moved or deleted. Otherwise this node could tell a peer that it has the copy, and remove
    /// the copy a moment later.
    private final List<Observer> observers = new ArrayList<>();

    /// Records that an upcoming proposal of this node needs this file content. Other nodes then keep their copies
    /// of the content.
    public void claim(Digest content) {
        claimed.add(content);
    }

    public void release(Digest content) {
        claimed.remove(content);
    }

    public boolean isClaimed(Digest content) {
        return claimed.contains(content);
    }

    /// Cancels any pending removal of this node's copy of a file content. Call this before confirming to a peer
    /// that this node has the content.
    public void renew(Digest content) {
        synchronized (observers) {
            for (Observer one : observers) {
                one.unrenewed.remove(content);
            }
        }
    }

    /// Creates an observer, which detects when a peer asks for a stored copy again. Each background loop that
    /// removes unneeded copies must have its own observer.
    public Observer newObserver() {
        synchronized (observers) {
            observers.add(new Observer());
            return observers.getLast();
        }
    }

    /// Prevents a race when this node removes file copies that it stores for other nodes. This node first asks
    /// the other members which copies they still need, and later removes the rest. The observer detects if a peer
    /// requests a copy between these two steps.
    public final class Observer {
        private final Set<Digest> unrenewed = new HashSet<>();

        private Observer() {}

        /// Starts to watch these file copies, instead of the previous ones. A call of `renew` for a watched
        /// copy shows that a peer still needs that copy.
        ///
        /// @return the previously watched copies for which `renew` was not called
        public Set<Digest> observe(Collection<Digest> copies) {
            synchronized (observers) {
                Set<Digest> before = new HashSet<>(unrenewed);
                unrenewed.clear();
                unrenewed.addAll(copies);
                return before;
            }
        }

        /// Runs the action that removes a stored file copy. Does nothing if a peer has asked for the copy
        /// again (see `renew`) since the last call of [#observe].
        public void end(Digest content, Io.Action ending) throws IOException {
            synchronized (observers) {
                if (unrenewed.remove(content)) {
                    ending.run();
                }
            }
        }
    }
}

package dev.lockstep.disk.content;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import java.util.Collection;
import java.util.Set;

/// The digests of files that exist in the cluster's catalog, but whose data no server has. The set is updated
/// each time the copies on all servers are counted. Thread-safe.
public final class UnheldContents {
    private volatile Set<Digest> lost = Set.of();

    UnheldContents() {}

    public void set(Collection<Digest> contents) {
        lost = Set.copyOf(contents);
    }

    public boolean isEmpty() {
        return lost.isEmpty();
    }

    public boolean contains(Content content) {
        return content instanceof Content.File file && lost.contains(file.digest());
    }
}

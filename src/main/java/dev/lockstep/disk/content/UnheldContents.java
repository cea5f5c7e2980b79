package dev.lockstep.disk.content;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import java.util.Collection;
import java.util.Set;

/// The digests of current files whose data is not available on any server, according to the most recent count of
/// copies. Thread-safe.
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

package dev.lockstep.cluster.consensus;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.StoreId;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/// The current addresses of the members that authenticate with a TLS key. The member list contains only the
/// address that each member had when it joined. Later addresses are stored only in this address book.
/// Thread-safe.
public final class AddressBook {
    private final Map<StoreId, Line> lines = new ConcurrentHashMap<>();
    private final AtomicLong changes = new AtomicLong();
    private final Collection<Runnable> listeners = new CopyOnWriteArrayList<>();

    /// @param since the version number of the address. The member increases this number whenever its address
    ///     changes
    public record Line(Address address, long since) {}

    public Optional<Address> address(StoreId member) {
        return Optional.ofNullable(lines.get(member)).map(Line::address);
    }

    /// Returns a counter that increases with each change.
    public long changes() {
        return changes.get();
    }

    public Map<StoreId, Line> lines() {
        return Map.copyOf(lines);
    }

    /// Stores a member's address, unless a newer version is already known.
    ///
    /// @return whether the address book has changed
    public boolean put(StoreId member, Line line) {
        Line before = lines.get(member);
        Line now = lines.merge(member, line, (old, given) -> given.since() >= old.since() ? given : old);
        boolean isChanged = !now.equals(before);
        if (isChanged) {
            changes.incrementAndGet();
            listeners.forEach(Runnable::run);
        }
        return isChanged;
    }

    /// @param changed called after each change, on the thread that made the change; must not block
    public void listen(Runnable changed) {
        listeners.add(changed);
    }

    public void forget(Runnable changed) {
        listeners.remove(changed);
    }
}

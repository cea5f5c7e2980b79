package dev.lockstep.disk.owners;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// The users or the groups of a machine that exists only in a test.
public final class TestAccounts implements AccountLookup {
    private final Map<String, Integer> ids = new ConcurrentHashMap<>(Map.of("root", 0));
    private volatile boolean isDown;

    public TestAccounts add(String name, int id) {
        ids.put(name, id);
        return this;
    }

    public void remove(String name) {
        ids.remove(name);
    }

    /// Makes all lookups fail, as when a directory service is unreachable.
    public void setDown(boolean isNowDown) {
        isDown = isNowDown;
    }

    public Map<String, Integer> ids() {
        return Map.copyOf(ids);
    }

    /// Returns a machine on which each user has a group with the same name and id.
    public MachineAccounts forBoth() {
        return new MachineAccounts(this, this);
    }

    @Override
    public @Nullable Account byId(int id) {
        return byName(ids.entrySet().stream()
                .filter(account -> account.getValue() == id)
                .map(Map.Entry::getKey)
                .sorted()
                .findFirst()
                .orElse(""));
    }

    @Override
    public @Nullable Account byName(String name) {
        Integer id = ids.get(name);
        return isDown ? null : id == null ? Account.NONE : new Account(name, id, id);
    }
}

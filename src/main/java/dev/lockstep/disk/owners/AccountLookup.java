package dev.lockstep.disk.owners;

import org.jspecify.annotations.Nullable;

/// The database of either the users or the groups of a machine. Thread-safe. A lookup blocks for as long as the
/// directory service takes.
public interface AccountLookup {
    /// @param name empty if there is no such account
    /// @param group the primary group, if the account is a user
    record Account(String name, int id, int group) {
        public static final Account NONE = new Account("", Accounts.UNKNOWN, Accounts.UNKNOWN);
    }

    /// @return null if the lookup failed temporarily
    @Nullable
    Account byId(int id);

    /// @return null if the lookup failed temporarily
    @Nullable
    Account byName(String name);
}

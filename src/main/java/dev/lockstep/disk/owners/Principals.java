package dev.lockstep.disk.owners;

import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/// The users and the groups of this machine. Translates the principal of an entry in an access control list, such
/// as `u:games` or `g:50`. Thread-safe.
record Principals(Accounts users, Accounts groups) {
    private static final int PREFIX_CHARS = 2;

    /// @param clock a monotonic clock in nanoseconds
    static Principals of(MachineAccounts accounts, LongSupplier clock, BooleanSupplier isByNumber) {
        return new Principals(
                new Accounts(accounts.users(), clock, isByNumber), new Accounts(accounts.groups(), clock, isByNumber));
    }

    static String user(String name) {
        return "u:" + name;
    }

    static String group(String name) {
        return "g:" + name;
    }

    static boolean isUser(String who) {
        return who.startsWith("u");
    }

    /// Returns the name or the id of a principal, without its prefix.
    static String account(String who) {
        return who.substring(PREFIX_CHARS);
    }

    Accounts accounts(String who) {
        return isUser(who) ? users : groups;
    }

    /// @param who a replicated principal, such as `u:games`
    /// @return the same principal by id, such as `u:5`; empty if it is unknown here
    String id(String who) {
        int id = accounts(who).id(account(who));
        return id == Accounts.UNKNOWN ? "" : who.substring(0, PREFIX_CHARS) + id;
    }

    /// @param who a principal by id, such as `u:5`
    /// @return the same principal in its replicated form, such as `u:games`
    String name(String who) {
        return who.substring(0, PREFIX_CHARS) + accounts(who).agreedName(Integer.parseInt(account(who)));
    }
}

package dev.lockstep.disk.owners;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.disk.owners.AccountLookup.Account;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/// Translates between the ids of this machine's users, or of its groups, and their replicated names. Lookups are
/// cached for [#AGE_NANOS]. Thread-safe. A lookup blocks for as long as the directory service takes.
///
/// The id 0 is replicated as `root`, whatever its local name is. No other name leads to that id, so an ordinary
/// account on one server never becomes root on another.
///
/// An id without a name is replicated as `+1001`, a form that chown(1) also accepts. No account can have such a
/// name, because a plus sign begins a special line in `/etc/passwd`. A bare number would be ambiguous, because
/// some directory services use numbers as names.
///
/// In a cluster that replicates owners by number, every id is replicated in this form, and root is `+0`. Each
/// node then sets the numeric id regardless of the name that the id has locally.
final class Accounts {
    /// The id that represents an unknown name. Passing it to chown(2) leaves the owner unchanged.
    static final int UNKNOWN = -1;

    static final long AGE_NANOS = 10_000_000_000L;

    /// The usual substitute. No distribution assigns this id, and the user namespace of a container maps it.
    private static final int SUBSTITUTE = 65_527;
    /// The substitute on a machine where an account may have the usual one.
    private static final int SPARE_SUBSTITUTE = Integer.MAX_VALUE - 1;

    /// The maximum number of cached results, which is enough for the longest access control list. The cache is
    /// cleared when it reaches this size.
    private static final int KEPT_MAX = 20_000;

    private static final char NUMBER = '+';
    private static final String ROOT_NUMBER = "+0";
    private static final int DIGITS_MAX = 10;

    private final AccountLookup lookup;
    private final LongSupplier clock;
    private final BooleanSupplier isByNumber;
    private final Map<Object, Answer> answers = new ConcurrentHashMap<>();

    /// @param isAnswered false if every lookup so far has failed
    private record Answer(Account account, boolean isAnswered, long sinceNanos) {}

    /// @param clock a monotonic clock in nanoseconds
    Accounts(AccountLookup lookup, LongSupplier clock, BooleanSupplier isByNumber) {
        this.lookup = lookup;
        this.clock = clock;
        this.isByNumber = isByNumber;
    }

    /// Returns the local name of an id, or an empty string for ids without a name.
    String name(int id) {
        return id == 0 ? Attributes.ROOT : answer(id).account().name();
    }

    /// Returns the name under which an id is replicated. That is a number, such as `+1001`, if the id has no name
    /// or the lookup has failed.
    ///
    /// @return empty only for [#UNKNOWN]
    String agreedName(int id) {
        if (id == UNKNOWN) {
            return "";
        }
        String name = isByNumber.getAsBoolean() ? "" : name(id);
        return name.isEmpty() ? NUMBER + Integer.toUnsignedString(id) : name;
    }

    /// Returns the local id for a replicated user or group name.
    ///
    /// A name such as `+1001` means that the id had no name on the original node. If the same id has a name on
    /// this node, the id belongs to a different person, who must not get access. The id is then rejected, unless
    /// the cluster replicates all owners by number.
    ///
    /// @return [#UNKNOWN] for unknown or empty names
    int id(String name) {
        if (name.equals(Attributes.ROOT)) {
            return 0;
        }
        int number = number(name);
        if (number != UNKNOWN) {
            return number == 0 || isByNumber.getAsBoolean() || isNameless(number) ? number : UNKNOWN;
        }
        return name.isEmpty() ? UNKNOWN : answer(name).account().id();
    }

    /// Whether a replicated name denotes an id on disk. A number denotes that id even if it has a name here,
    /// because only an administrator can have set it.
    boolean denotes(String name, int id) {
        return id != UNKNOWN && (number(name) == id || id(name) == id);
    }

    boolean isNameless(int id) {
        Answer answer = id == 0 ? null : answer(id);
        return answer != null && answer.isAnswered() && answer.account().name().isEmpty();
    }

    /// Returns the id that gets the rights of an account that is unknown here. No account has this id.
    int substitute() {
        return isNameless(SUBSTITUTE) ? SUBSTITUTE : SPARE_SUBSTITUTE;
    }

    /// Whether an id is or was the [#substitute]. An account may have been created with it since.
    static boolean isReserved(int id) {
        return id == SUBSTITUTE || id == SPARE_SUBSTITUTE;
    }

    boolean isSubstitute(int id) {
        return isReserved(id) && name(id).isEmpty();
    }

    static boolean isNumber(String name) {
        return number(name) != UNKNOWN;
    }

    /// Parses the id in a replicated name such as `+1001`. Returns [#UNKNOWN] for any other name.
    static int number(String name) {
        if (name.length() < 2 || name.length() > 1 + DIGITS_MAX || name.charAt(0) != NUMBER || name.charAt(1) == '0') {
            return name.equals(ROOT_NUMBER) ? 0 : UNKNOWN;
        }
        long number = 0;
        for (int i = 1; i < name.length(); i++) {
            int digit = name.charAt(i) - '0';
            if (digit < 0 || digit > 9) {
                return UNKNOWN;
            }
            number = number * 10 + digit;
        }
        return number < 1L << 32 ? (int) number : UNKNOWN;
    }

    /// The primary group of a user; [#UNKNOWN] for root and for ids without a name.
    int groupOf(int user) {
        return user == 0 ? UNKNOWN : answer(user).account().group();
    }

    private Answer answer(Object idOrName) {
        long nowNanos = clock.getAsLong();
        Answer known = answers.get(idOrName);
        if (known != null && nowNanos - known.sinceNanos() < AGE_NANOS) {
            return known;
        }
        Account asked = idOrName instanceof String name ? lookup.byName(name) : lookup.byId((int) idOrName);
        Answer answer;
        if (asked != null) {
            boolean isUsable =
                    asked.id() != 0 && !asked.name().equals(Attributes.ROOT) && Attributes.isName(asked.name());
            answer = new Answer(isUsable ? asked : Account.NONE, true, nowNanos);
        } else if (known != null) {
            answer = new Answer(known.account(), known.isAnswered(), nowNanos);
        } else {
            answer = new Answer(Account.NONE, false, nowNanos);
        }
        if (answers.size() >= KEPT_MAX) {
            answers.clear();
        }
        answers.put(idOrName, answer);
        return answer;
    }
}

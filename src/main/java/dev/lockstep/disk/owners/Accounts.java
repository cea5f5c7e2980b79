package dev.lockstep.disk.owners;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.disk.linux.NativeCalls;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Looks up the users or groups of this machine through the C library, so that directory services such as LDAP
/// work. Results are cached for [#AGE_NANOS]. This class deliberately returns no name for root. A file that root
/// owns on one node must not become a root-owned file on another node. Thread-safe. A lookup blocks for as long
/// as the directory service takes.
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

    private static final long AGE_NANOS = 10_000_000_000L;
    /// The maximum number of cached results. The cache is cleared when it reaches this size.
    private static final int KEPT_MAX = 1000;

    private static final int RECORD_BYTES = 64;
    private static final long TEXT_BYTES = 1 << 12;
    private static final long TEXT_BYTES_MAX = 1 << 24;
    private static final int BUFFER_TOO_SMALL = 34;

    private static final char NUMBER = '+';
    static final String ROOT_NUMBER = "+0";
    private static final int DIGITS_MAX = 10;

    private static final Account NOBODY = new Account("", UNKNOWN, UNKNOWN, true);
    private static final Account UNANSWERED = new Account("", UNKNOWN, UNKNOWN, false);

    private final MethodHandle byId;
    private final MethodHandle byName;
    private final LongSupplier clock;
    private final BooleanSupplier isByNumber;
    private final Map<Object, Answer> answers = new ConcurrentHashMap<>();

    /// The result of looking up one user or group.
    ///
    /// @param group the primary group, if the account is a user
    /// @param isAnswered false if the lookup failed
    private record Account(String name, int id, int group, boolean isAnswered) {
        private boolean isNameless() {
            return isAnswered && name.isEmpty();
        }
    }

    private record Answer(Account account, long sinceNanos) {}

    private Accounts(String byId, String byName, LongSupplier clock, BooleanSupplier isByNumber) {
        this.byId = function(byId);
        this.byName = function(byName);
        this.clock = clock;
        this.isByNumber = isByNumber;
    }

    /// @param clock a monotonic clock in nanoseconds
    static Accounts users(LongSupplier clock, BooleanSupplier isByNumber) {
        return new Accounts("getpwuid_r", "getpwnam_r", clock, isByNumber);
    }

    /// @param clock a monotonic clock in nanoseconds
    static Accounts groups(LongSupplier clock, BooleanSupplier isByNumber) {
        return new Accounts("getgrgid_r", "getgrnam_r", clock, isByNumber);
    }

    private static MethodHandle function(String name) {
        var number = ValueLayout.JAVA_LONG;
        return NativeCalls.function(
                name, FunctionDescriptor.of(ValueLayout.JAVA_INT, number, number, number, number, number));
    }

    /// Returns the local name of an id, or an empty string for root and for ids without a name.
    String name(int id) {
        return id == 0 ? "" : account(id).name();
    }

    /// Returns the name under which an id is replicated. An id without a name is replicated as a number, such as
    /// `+1001`.
    ///
    /// @return the name. If the cluster replicates owners by name, the result is empty for root and after a
    ///     failed lookup
    String agreedName(int id) {
        if (id != UNKNOWN && isByNumber.getAsBoolean()) {
            return NUMBER + Integer.toUnsignedString(id);
        }
        if (id == 0 || id == UNKNOWN) {
            return "";
        }
        Account account = account(id);
        return account.isNameless() ? NUMBER + Integer.toUnsignedString(id) : account.name();
    }

    /// Returns the local id for a replicated user or group name.
    ///
    /// A name such as `+1001` means that the id had no name on the original node. If the same id has a name on
    /// this node, the id belongs to a different person, who must not get access. The id is then rejected, unless
    /// the cluster replicates all owners by number.
    ///
    /// @return [#UNKNOWN] for the name of root and for unknown or empty names
    int id(String name) {
        if (name.equals(ROOT_NUMBER) && isByNumber.getAsBoolean()) {
            return 0;
        }
        int number = number(name);
        if (number != UNKNOWN) {
            return isByNumber.getAsBoolean() || account(number).isNameless() ? number : UNKNOWN;
        }
        return name.isEmpty() ? UNKNOWN : account(name).id();
    }

    static boolean isNumber(String name) {
        return name.equals(ROOT_NUMBER) || number(name) != UNKNOWN;
    }

    /// Parses the id in a replicated name such as `+1001`. Returns [#UNKNOWN] for any other name.
    static int number(String name) {
        if (name.length() < 2 || name.length() > 1 + DIGITS_MAX || name.charAt(0) != NUMBER || name.charAt(1) == '0') {
            return UNKNOWN;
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
        return user == 0 ? UNKNOWN : account(user).group();
    }

    private Account account(Object idOrName) {
        long nowNanos = clock.getAsLong();
        Answer known = answers.get(idOrName);
        if (known != null && nowNanos - known.sinceNanos() < AGE_NANOS) {
            return known.account();
        }
        Account asked = ask(idOrName);
        if (asked == null) {
            asked = known == null ? UNANSWERED : known.account();
        }
        if (answers.size() >= KEPT_MAX) {
            answers.clear();
        }
        answers.put(idOrName, new Answer(asked, nowNanos));
        return asked;
    }

    /// @return the result of the lookup, or null if the lookup failed temporarily
    private @Nullable Account ask(Object idOrName) {
        for (long textBytes = TEXT_BYTES; ; textBytes *= 4) {
            try (Arena arena = Arena.ofConfined()) {
                // Both struct passwd and struct group begin with the name, the password and the id.
                MemorySegment record = arena.allocate(RECORD_BYTES, 8);
                MemorySegment texts = arena.allocate(textBytes);
                MemorySegment found = arena.allocate(ValueLayout.JAVA_LONG);
                long question = idOrName instanceof String name
                        ? arena.allocateFrom(name).address()
                        : (int) idOrName;
                MethodHandle function = idOrName instanceof String ? byName : byId;
                int errno = (int)
                        function.invokeExact(question, record.address(), texts.address(), textBytes, found.address());
                if (found.get(ValueLayout.JAVA_LONG, 0) != 0) {
                    long name = record.get(ValueLayout.JAVA_LONG, 0) - texts.address();
                    return account(
                            texts.getString(name),
                            record.get(ValueLayout.JAVA_INT, 16),
                            record.get(ValueLayout.JAVA_INT, 20));
                }
                if (errno != BUFFER_TOO_SMALL || textBytes >= TEXT_BYTES_MAX) {
                    return errno == 0 ? NOBODY : null;
                }
            } catch (RuntimeException | Error thrown) {
                throw thrown;
            } catch (Throwable impossible) {
                throw new IllegalStateException("a native call threw an unexpected checked exception", impossible);
            }
        }
    }

    private static Account account(String name, int id, int group) {
        return id == 0 || !Attributes.isName(name) ? NOBODY : new Account(name, id, group, true);
    }
}

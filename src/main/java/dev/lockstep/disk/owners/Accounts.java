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

/// The users or groups of this machine, looked up through the C library, so that directory services work. Answers
/// are cached for [#AGE_NANOS]. Root has no name here, because files of root on one node must never become files of
/// root on another. Any thread; a lookup may take as long as the directory service does.
///
/// An id without a name is replicated as `+1001`, which chown(1) takes as well. No account can have that name: a
/// plus sign begins a special line in `/etc/passwd`. Numbers alone are names in some directory services.
///
/// In a cluster that replicates owners by number, every id is replicated so, root as `+0`, and a number is set
/// whatever its name is here.
final class Accounts {
    /// The id of an unknown name. chown(2) leaves the owner unchanged for it.
    static final int UNKNOWN = -1;

    private static final long AGE_NANOS = 10_000_000_000L;
    /// The cache is cleared at this size.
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

    /// @param group      primary group of a user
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

    /// @param clock monotonic, nanoseconds
    static Accounts users(LongSupplier clock, BooleanSupplier isByNumber) {
        return new Accounts("getpwuid_r", "getpwnam_r", clock, isByNumber);
    }

    /// @param clock monotonic, nanoseconds
    static Accounts groups(LongSupplier clock, BooleanSupplier isByNumber) {
        return new Accounts("getgrgid_r", "getgrnam_r", clock, isByNumber);
    }

    private static MethodHandle function(String name) {
        var number = ValueLayout.JAVA_LONG;
        return NativeCalls.function(
                name, FunctionDescriptor.of(ValueLayout.JAVA_INT, number, number, number, number, number));
    }

    /// @return empty for root and for ids without a name
    String name(int id) {
        return id == 0 ? "" : account(id).name();
    }

    /// The name to replicate: an id without a name gets its number.
    ///
    /// @return by name: empty for root, and if the lookup fails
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

    /// The id of a replicated name. By name, a number that has a name on this node belongs to somebody else, who
    /// must not get the rights.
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

    /// The id in a replicated name like `+1001`; [#UNKNOWN] for all others.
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

    /// @return null if the lookup fails temporarily
    private @Nullable Account ask(Object idOrName) {
        for (long textBytes = TEXT_BYTES; ; textBytes *= 4) {
            try (Arena arena = Arena.ofConfined()) {
                // struct passwd and struct group both begin with name, password, id.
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
                throw new IllegalStateException("a downcall throws nothing checked", impossible);
            }
        }
    }

    private static Account account(String name, int id, int group) {
        return id == 0 || !Attributes.isName(name) ? NOBODY : new Account(name, id, group, true);
    }
}

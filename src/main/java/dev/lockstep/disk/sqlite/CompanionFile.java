package dev.lockstep.disk.sqlite;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A file that SQLite keeps beside a database.
public enum CompanionFile {
    JOURNAL("-journal"),
    WAL("-wal"),
    WAL_INDEX("-shm");

    public static final List<CompanionFile> ALL = List.of(values());

    private static final Pattern SUPER_SUFFIX = Pattern.compile("-mj[0-9A-F]{6}9[0-9A-F]{2}");
    private static final int SUPER_SUFFIX_BYTES = 12;

    @SuppressWarnings("ImmutableEnumChecker") // Bytes is immutable
    private final Bytes suffix;

    CompanionFile(String suffix) {
        this.suffix = Bytes.utf8(suffix);
    }

    /// Returns the kind of companion that the name suggests, or null for any other name.
    public static @Nullable CompanionFile of(Name name) {
        byte[] bytes = name.bytes().unsafeArray();
        for (CompanionFile one : ALL) {
            int start = bytes.length - one.suffix.size();
            if (start > 0
                    && Arrays.equals(bytes, start, bytes.length, one.suffix.unsafeArray(), 0, one.suffix.size())) {
                boolean isDots = start <= 2 && bytes[0] == '.' && bytes[start - 1] == '.';
                return isDots ? null : one;
            }
        }
        return null;
    }

    /// Returns the name of the database that a file with this name would belong to.
    public static Optional<Name> databaseOf(Name name) {
        return Optional.ofNullable(of(name))
                .map(one -> new Name(name.bytes().slice(0, name.bytes().size() - one.suffix.size())));
    }

    /// Returns the database that a super-journal with this name would belong to. Such a file exists during a commit to
    /// several attached databases.
    public static Optional<Name> databaseOfSuperJournal(Name name) {
        int start = name.bytes().size() - SUPER_SUFFIX_BYTES;
        boolean isOne = start > 2
                && name.bytes().unsafeArray()[start] == '-'
                && SUPER_SUFFIX
                        .matcher(name.bytes()
                                .slice(start, start + SUPER_SUFFIX_BYTES)
                                .toUtf8())
                        .matches();
        return isOne ? Optional.of(new Name(name.bytes().slice(0, start))) : Optional.empty();
    }

    public static List<Name> namesBeside(Name database) {
        return ALL.stream().flatMap(one -> one.beside(database).stream()).toList();
    }

    public static Stream<RelativePath> pathsBeside(RelativePath database) {
        return namesBeside(database.name()).stream().map(database.parent()::child);
    }

    /// Returns the name of this companion of a database, or empty if the name would be too long.
    public Optional<Name> beside(Name database) {
        ByteBuffer name = ByteBuffer.allocate(database.bytes().size() + suffix.size())
                .put(database.bytes().buffer())
                .put(suffix.buffer());
        return name.capacity() > Name.BYTES_MAX ? Optional.empty() : Optional.of(new Name(Bytes.wrap(name.array())));
    }
}

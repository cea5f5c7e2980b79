package dev.lockstep.replication.scan.compare;

import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.base.model.Name;
import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.SpillingMap;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.scan.observed.HeapBounds;
import org.jspecify.annotations.Nullable;

/// The names in one directory that the `Walk` still has to visit. A directory can contain millions of names, so
/// most of them may be spilled to disk. Only one thread at a time may use an instance, and no name may be added
/// after the first name has been taken.
///
/// Subdirectories are returned last, so that changed files do not have to wait until all subdirectories are
/// scanned.
public final class PendingNames {
    /// The maximum number of directories that are listed at the same time. They divide the heap equally.
    public static final int DIRECTORIES_MAX = 32;

    public static final Codec<Completion> COMPLETION = new Codec<>(
            (out, at) -> Codec.putSigned(out, at.timeNanos(), at.sequence(), -at.depth(), at.number()),
            in -> new Completion(
                    Codec.getSigned(in), Codec.getSigned(in), (int) -Codec.getSigned(in), Codec.getSigned(in)));

    /// The estimated heap bytes of a pending name in all collections together, without the name itself.
    private static final int ENTRY_BYTES = 192;

    private static final Codec<ListedFile> FILE = new Codec<>(
            (out, file) -> {
                COMPLETION.writer().accept(out, file.closing());
                Codec.NAME.writer().accept(out, file.name());
            },
            in -> new ListedFile(
                    COMPLETION.reader().apply(in), Codec.NAME.reader().apply(in)));

    /// The names of symlinks, and of files that were deleted or renamed.
    private final SpillingSet<Name> others;
    private final SpillingSet<ListedFile> files;
    private final SpillingMap<Name, Completion> closings;
    private final SpillingSet<Name> directories;
    private final Cursor<Name> nextOthers;
    private final Cursor<ListedFile> nextFiles;
    private final Cursor<Name> nextDirectories;

    /// A regular file that is new or was changed in place.
    private record ListedFile(Completion closing, Name name) implements Comparable<ListedFile> {
        @Override
        public int compareTo(ListedFile other) {
            int order = closing.compareTo(other.closing);
            return order != 0 ? order : name.compareTo(other.name);
        }
    }

    /// The next name to visit.
    ///
    /// @param closing for a regular file that can be queued for scanning, its position in the order of local
    ///     changes; null for other names
    public record Next(Name name, @Nullable Completion closing) {}

    public PendingNames(HeapBounds bounds) {
        int bytesMax = bounds.bytesMax(HeapBudget.LISTINGS) / DIRECTORIES_MAX;
        this.others = bounds.workspace().set(Codec.NAME, bytesMax, PendingNames::heapBytes);
        this.files = bounds.workspace().set(FILE, bytesMax, file -> heapBytes(file.name()));
        this.closings = bounds.workspace().map(Codec.NAME, COMPLETION, bytesMax, (name, _) -> heapBytes(name));
        this.directories = bounds.workspace().set(Codec.NAME, bytesMax, PendingNames::heapBytes);
        this.nextOthers = others.cursor();
        this.nextFiles = files.cursor();
        this.nextDirectories = directories.cursor();
    }

    private static int heapBytes(Name name) {
        return ENTRY_BYTES + name.heapBytes();
    }

    void addOther(Name name) {
        if (!directories.contains(name)) {
            others.add(name);
        }
    }

    void addFile(Name name, Completion closing) {
        Completion before = closings.put(name, closing);
        if (before != null) {
            files.remove(new ListedFile(before, name));
        }
        files.add(new ListedFile(closing, name));
    }

    void addDirectory(Name name) {
        others.remove(name);
        directories.add(name);
    }

    /// Returns the position of a file in the order of local changes, or null if the name was not added as a
    /// regular file.
    @Nullable
    Completion closing(Name name) {
        return closings.get(name);
    }

    void removeFile(Name name) {
        Completion closing = closings.remove(name);
        if (closing != null) {
            files.remove(new ListedFile(closing, name));
        }
    }

    public boolean isEmpty() {
        return !nextOthers.hasNext() && !nextFiles.hasNext() && !nextDirectories.hasNext();
    }

    /// Returns the next name to visit. Call this only if [#isEmpty] has returned false.
    public Next next() {
        if (nextOthers.hasNext()) {
            return new Next(nextOthers.next(), null);
        }
        if (nextFiles.hasNext()) {
            ListedFile file = nextFiles.next();
            return new Next(file.name(), file.closing());
        }
        return new Next(nextDirectories.next(), null);
    }

    /// Returns whether the name has not been visited yet and was listed as a directory.
    public boolean hasDirectory(Name name) {
        return isLeft(name, directories, nextDirectories);
    }

    /// Returns whether the name has not been visited yet and was listed as something other than a directory.
    public boolean hasFile(Name name) {
        Completion closing = closings.get(name);
        return isLeft(name, others, nextOthers)
                || (closing != null && isLeft(new ListedFile(closing, name), files, nextFiles));
    }

    private static <T extends Comparable<T>> boolean isLeft(T element, SpillingSet<T> all, Cursor<T> next) {
        T last = next.last();
        return (last == null || element.compareTo(last) > 0) && all.contains(element);
    }

    /// Removes all names, and frees the disk space of any names that were spilled.
    public void clear() {
        others.clear();
        files.clear();
        closings.clear();
        directories.clear();
    }
}

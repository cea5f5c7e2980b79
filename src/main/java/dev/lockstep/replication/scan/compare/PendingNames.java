package dev.lockstep.replication.scan.compare;

import dev.lockstep.base.model.Name;
import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.SpillingMap;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.scan.observed.HeapBounds;
import org.jspecify.annotations.Nullable;

/// The names in one directory that the `Walk` still has to visit. A directory can have millions, so most of them may
/// be in the workspace. One thread at a time; no name is added after the first is taken.
///
/// Directories come last: changes need not wait until all subdirectories are compared.

public final class PendingNames {
    private static final Codec<Completion> COMPLETION = new Codec<>(
            (out, closing) -> Codec.putSigned(out, closing.timeNanos(), -closing.depth(), closing.number()),
            in -> Completion.listed(Codec.getSigned(in), (int) -Codec.getSigned(in), Codec.getSigned(in)));
    private static final Codec<ListedFile> FILE = new Codec<>(
            (out, file) -> {
                COMPLETION.writer().accept(out, file.closing());
                Codec.NAME.writer().accept(out, file.name());
            },
            in -> new ListedFile(
                    COMPLETION.reader().apply(in), Codec.NAME.reader().apply(in)));

    /// Files that are gone or renamed, and symlinks.
    private final SpillingSet<Name> others;
    private final SpillingSet<ListedFile> files;
    private final SpillingMap<Name, Completion> closings;
    private final SpillingSet<Name> directories;
    private final Cursor<Name> nextOthers;
    private final Cursor<ListedFile> nextFiles;
    private final Cursor<Name> nextDirectories;

    /// A regular file that is new, or was changed in place.
    private record ListedFile(Completion closing, Name name) implements Comparable<ListedFile> {
        @Override
        public int compareTo(ListedFile other) {
            int order = closing.compareTo(other.closing);
            return order != 0 ? order : name.compareTo(other.name);
        }
    }

    /// @param closing of a regular file that can wait for its turn; null for other names
    public record Next(Name name, @Nullable Completion closing) {}

    public PendingNames(HeapBounds bounds) {
        // Many directories are open at once.
        int memoryMax = bounds.filesMax() / 16;
        this.others = bounds.workspace().set(Codec.NAME, memoryMax);
        this.files = bounds.workspace().set(FILE, memoryMax);
        this.closings = bounds.workspace().map(Codec.NAME, COMPLETION, memoryMax);
        this.directories = bounds.workspace().set(Codec.NAME, memoryMax);
        this.nextOthers = others.cursor();
        this.nextFiles = files.cursor();
        this.nextDirectories = directories.cursor();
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

    /// @return null if the name was not added as a file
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

    /// Call this only if it is not empty.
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

    /// Whether the name is left, and was listed as a directory.
    public boolean hasDirectory(Name name) {
        return isLeft(name, directories, nextDirectories);
    }

    /// Whether the name is left, and was not listed as a directory.
    public boolean hasFile(Name name) {
        Completion closing = closings.get(name);
        return isLeft(name, others, nextOthers)
                || (closing != null && isLeft(new ListedFile(closing, name), files, nextFiles));
    }

    private static <T extends Comparable<T>> boolean isLeft(T element, SpillingSet<T> all, Cursor<T> next) {
        T last = next.last();
        return (last == null || element.compareTo(last) > 0) && all.contains(element);
    }

    /// Releases the space in the workspace.
    public void clear() {
        others.clear();
        files.clear();
        closings.clear();
        directories.clear();
    }
}

package dev.lockstep.history.query;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Escaped;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.content.ContentCheck;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.Receiver;
import dev.lockstep.disk.content.read.OpenContent;
import dev.lockstep.replication.transfer.ContentSearch;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Writes selected entries of a directory, and everything below them, as a ZIP archive. The archive shows the
/// state at a single log index. Thread-safe; the methods block.
public final class Archives {
    /// The name of the file in an archive that lists the omitted entries.
    static final String LEFT_OUT = "LEFT OUT.txt";

    private static final int LEFT_OUT_MAX = 1_000;
    private static final int LEFT_OUT_MODE = 0644;
    private static final Pattern COMPRESSED = Pattern.compile(
            "(?is).*\\.(jpe?g|png|gif|webp|avif|heic|mp[34]|m4[av]|mkv|mov|webm|zip|jar|t?gz|xz|zst|7z|od[tsp]|docx|xlsx|pptx)");

    private final Catalog catalog;
    private final ReadPoint readPoint;
    private final ContentSearch search;
    private final ContentStore store;

    /// @param isChosen selects among the direct children of the directory
    /// @param mayList decides whether the caller may see the names in a directory
    /// @param mayRead decides whether the caller may read a file
    public record Selection(
            RelativePath directory,
            Predicate<Name> isChosen,
            Predicate<RelativePath> mayList,
            BiPredicate<RelativePath, Entry> mayRead) {}

    /// Opens the output stream of the response. The stream is opened only if the archive can be written.
    @FunctionalInterface
    public interface Output {
        /// @return the stream, or empty if the caller only wants to know whether the archive can be written
        Optional<OutputStream> open(long logIndex) throws IOException;
    }

    public Archives(Catalog catalog, ReadPoint readPoint, ContentSearch search, ContentStore store) {
        this.catalog = catalog;
        this.readPoint = readPoint;
        this.search = search;
        this.store = store;
    }

    /// @return the path of the directory, once the archive has been written
    public ReadResult<RelativePath> write(Selection selection, boolean isLocal, Output output)
            throws IOException, InterruptedException {
        if (readPoint.index(isLocal).isEmpty()) {
            return new ReadResult.NoQuorum<>();
        }
        try {
            return catalog.walk(view -> write(view, selection, output));
        } catch (UncheckedIOException failed) {
            throw Objects.requireNonNull(failed.getCause());
        }
    }

    private ReadResult<RelativePath> write(Catalog.View view, Selection selection, Output output) {
        RelativePath directory = selection.directory();
        if (!directory.isRoot()
                && view.find(directory)
                        .filter(top -> top.content().isDirectory())
                        .isEmpty()) {
            return new ReadResult.Missing<>("there is no directory at " + directory);
        }
        try {
            Optional<OutputStream> out = output.open(view.appliedIndex());
            if (out.isPresent()) {
                try (Packing packing = new Packing(view, selection, out.get())) {
                    forEach(view, selection, packing::visit);
                    packing.finish();
                }
            }
            return new ReadResult.Found<>(view.appliedIndex(), directory);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    /// Visits the selected entries. A directory is visited before its children.
    private static void forEach(Catalog.View view, Selection selection, BiConsumer<RelativePath, Entry> action) {
        record Open(EntryId id, RelativePath path) {}
        RelativePath top = selection.directory();
        Deque<Open> left = new ArrayDeque<>();
        left.push(new Open(view.find(top).map(Entry::id).orElse(EntryId.ROOT), top));
        while (!left.isEmpty()) {
            Open directory = left.pop();
            if (selection.mayList().test(directory.path())) {
                view.forEachChild(directory.id(), entry -> {
                    RelativePath path = directory.path().child(entry.name());
                    if (path.depth() > top.depth() + 1 || selection.isChosen().test(entry.name())) {
                        action.accept(path, entry);
                        if (entry.content().isDirectory()) {
                            left.push(new Open(entry.id(), path));
                        }
                    }
                });
            }
        }
    }

    /// Writes one archive. If the ZIP central directory is large, it is buffered in a temporary file in the
    /// staging directory.
    private final class Packing implements ZipWriter.Overflow, AutoCloseable {
        private final Catalog.View view;
        private final Selection selection;
        private final ZipWriter zip;
        private final Instant now = Instant.now();
        private final List<String> leftOut = new ArrayList<>();
        /// The names in the current directory that contain a percent sign. Non-text bytes in a name are
        /// escaped as `%NN`, so only names with a percent sign can collide in the archive.
        private final Set<String> ambiguous = new HashSet<>();
        private EntryId current = EntryId.ROOT;
        private @Nullable Receiver overflow;

        private Packing(Catalog.View view, Selection selection, OutputStream out) {
            this.view = view;
            this.selection = selection;
            this.zip = new ZipWriter(out, this, ZoneId.systemDefault());
        }

        private void visit(RelativePath path, Entry entry) {
            // Windows treats a backslash as a path separator, so non-text bytes are escaped as `%NN`, not `\xNN`.
            String name = path.relativeTo(selection.directory()).toString().replace("\\x", "%");
            try {
                Optional<String> why = refusal(path, entry, name);
                (why.isPresent() ? why : pack(path, entry, name))
                        .filter(_ -> leftOut.size() <= LEFT_OUT_MAX)
                        .ifPresent(one -> leftOut.add(leftOut.size() == LEFT_OUT_MAX ? "and more" : name + ": " + one));
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            }
        }

        private Optional<String> refusal(RelativePath path, Entry entry, String name) {
            if (!entry.parent().equals(current)) {
                current = entry.parent();
                ambiguous.clear();
            }
            if (!(entry.content().isDirectory()
                    ? selection.mayList().test(path)
                    : selection.mayRead().test(path, entry))) {
                return Optional.of("permission denied");
            }
            if (Bytes.utf8(name).size() >= ZipWriter.NAME_BYTES_MAX) {
                return Optional.of("its path is too long");
            }
            return name.indexOf('%', name.lastIndexOf('/')) >= 0 && !ambiguous.add(name)
                    ? Optional.of("another file has this name in the archive")
                    : Optional.empty();
        }

        /// @return the reason why the entry was omitted, or empty if it was added to the archive
        private Optional<String> pack(RelativePath path, Entry entry, String name) throws IOException {
            int mode = entry.attributes().mode();
            switch (entry.content()) {
                case Content.Symlink(Bytes target) -> {
                    return Optional.of("a link to " + Escaped.of(target));
                }
                case Content.Directory() -> zip.addDirectory(new ZipWriter.Header(name + "/", mode, now, 0));
                case Content.File file -> {
                    if (!(search.openToSend(file, path, true) instanceof ContentSearch.Found.Open(OpenContent bytes))) {
                        return Optional.of("no reachable node has the content of this file");
                    }
                    try (bytes) {
                        Instant modified =
                                Instant.ofEpochSecond(0, entry.attributes().mtimeNanos());
                        zip.addFile(
                                new ZipWriter.Header(name, mode, modified, file.sizeBytes()),
                                !COMPRESSED.matcher(name).matches(),
                                sink -> bytes.read(0, file.sizeBytes(), sink));
                    }
                }
            }
            return Optional.empty();
        }

        private void finish() throws IOException {
            if (!leftOut.isEmpty()) {
                String name = LEFT_OUT;
                while (view.find(selection.directory().child(Name.of(name))).isPresent()) {
                    name = "_" + name;
                }
                byte[] text = (String.join("\n", leftOut) + "\n").getBytes(StandardCharsets.UTF_8);
                zip.addFile(
                        new ZipWriter.Header(name, LEFT_OUT_MODE, now, text.length),
                        true,
                        sink -> sink.write(ByteBuffer.wrap(text)));
            }
            zip.finish();
        }

        @Override
        public void add(ByteBuffer bytes) throws IOException {
            if (overflow == null) {
                overflow = store.receiveUnknown();
            }
            overflow.write(bytes);
        }

        @Override
        public void readBack(OpenContent.Sink sink) throws IOException {
            if (overflow != null) {
                try (OpenContent kept = overflow.finishUnnamed()) {
                    kept.read(0, kept.sizeBytes(), sink);
                }
            }
        }

        @Override
        public void close() throws IOException {
            zip.close();
            if (overflow != null) {
                overflow.close();
            }
        }
    }

    /// Opens this node's copy of a current file for a client that verifies the digest itself.
    ///
    /// @return null if this node lacks the content or cannot read it
    public @Nullable OpenContent openLocal(EntryId id, Content.File content) {
        try {
            OpenContent placed = store.inFolder().open(id, content);
            return placed == null ? store.open(content.digest(), ContentCheck.STORED_FILES) : placed;
        } catch (IOException unreadable) {
            return null;
        }
    }

    /// Returns whether [#openLocal] would find all these files. No file in the folder is read.
    public boolean areLocal(Map<EntryId, Content.File> files) {
        try (var _ = store.stay()) {
            for (Map.Entry<EntryId, Content.File> file : files.entrySet()) {
                if (!store.inFolder().has(file.getKey(), file.getValue())
                        && !store.has(file.getValue().digest())) {
                    return false;
                }
            }
            return true;
        } catch (IOException unreadable) {
            return false;
        }
    }
}

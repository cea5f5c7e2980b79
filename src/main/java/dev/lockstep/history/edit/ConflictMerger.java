package dev.lockstep.history.edit;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.history.query.FileRevision;
import dev.lockstep.history.query.FolderHistory;
import dev.lockstep.history.query.ReadResult;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;

/// Merges a text file and its conflict copy against the version from which both started. It runs only when a user
/// asks for it. Thread-safe; the methods block.
public final class ConflictMerger {
    /// The largest merge needs a considerable part of the heap, which all folders of the process share.
    private static final ReentrantLock ONE_AT_A_TIME = new ReentrantLock();

    private final Edits edits;
    private final FolderHistory history;
    private final Uploads uploads;

    /// A merge that has been computed but not saved.
    public record Preview(RelativePath file, Revision fileRevision, Revision copyRevision, MergedText text) {}

    private record Versions(
            RelativePath path, Entry file, Entry copy, Optional<Revision> base, String fileNode, String copyNode) {}

    public ConflictMerger(Edits edits, FolderHistory history, Uploads uploads) {
        this.edits = edits;
        this.history = history;
        this.uploads = uploads;
    }

    /// Computes the merge for a conflict copy, and changes nothing.
    public Preview preview(RelativePath copy) throws MergedText.Impossible, IOException, InterruptedException {
        Versions found = edits.read(view -> versions(view, copy))
                .orElseThrow(() -> new MergedText.Impossible("the file or its conflict copy does not exist any more"));
        Revision base = found.base().orElseThrow(() -> new MergedText.Impossible("no common version is known"));
        Bytes file = read(found.path(), found.file().revision(), "the file", _ -> Optional.empty());
        Bytes other = read(copy, found.copy().revision(), "the conflict copy", _ -> Optional.empty());
        MergedText.requireFewLines(file);
        MergedText.requireFewLines(other);
        ONE_AT_A_TIME.lockInterruptibly();
        try {
            MergedText text = MergedText.of(
                    found.path().name().toString(),
                    read(found.path(), base, "the common version", lost -> CommonVersion.find(file, other, lost)),
                    new MergedText.Side(file, found.fileNode()),
                    new MergedText.Side(other, found.copyNode()));
            return new Preview(
                    found.path(), found.file().revision(), found.copy().revision(), text);
        } finally {
            ONE_AT_A_TIME.unlock();
        }
    }

    private static Optional<Versions> versions(Catalog.View view, RelativePath path) {
        return view.find(path)
                .filter(Entry::isConflictCopy)
                .flatMap(copy -> Conflicts.original(view, copy)
                        .map(file -> new Versions(
                                path.parent().child(file.name()),
                                file,
                                copy,
                                view.provenance(copy).conflictBase(),
                                node(view, file),
                                node(view, copy))));
    }

    private static String node(Catalog.View view, Entry entry) {
        return view.latest(entry).map(record -> record.by().node().value()).orElse("unknown");
    }

    /// @param reconstruct is tried if no reachable node has the content
    private Bytes read(
            RelativePath path, Revision revision, String what, Function<Content.File, Optional<Bytes>> reconstruct)
            throws MergedText.Impossible, IOException, InterruptedException {
        if (!(history.find(path, Optional.of(revision), true) instanceof ReadResult.Found<FileRevision> found)) {
            throw new MergedText.Impossible(what + " is not in the history");
        }
        try (FileRevision file = found.value()) {
            if (file.isSymlink() || file.sizeBytes() > MergedText.BYTES_MAX) {
                throw new MergedText.Impossible(what + (file.isSymlink() ? " is a symlink" : " is larger than 1 MiB"));
            }
            if (file.open(FileRevision.Extent.WHOLE).isPresent()) {
                return reconstruct
                        .apply((Content.File) file.content())
                        .orElseThrow(() -> new MergedText.Impossible("no reachable node has the content of " + what));
            }
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            file.writeTo(bytes, 0, file.sizeBytes());
            return Bytes.wrap(bytes.toByteArray());
        }
    }

    /// Saves the merged text as the file, and then deletes the conflict copy. Nothing is changed if changes
    /// overlap.
    ///
    /// If the request is interrupted between the two steps, the copy remains. Merging it again is harmless,
    /// because a change that both sides have is applied only once.
    public WriteResult settle(
            RelativePath copy, Revision copyRevision, Optional<Revision> fileRevision, Duration timeout)
            throws IOException, InterruptedException {
        Preview merged;
        try {
            merged = preview(copy);
        } catch (MergedText.Impossible impossible) {
            return new WriteResult.Refused("it cannot be merged, because " + impossible.getMessage());
        }
        if (!merged.copyRevision().equals(copyRevision)) {
            return new WriteResult.Stale(copy, Optional.of(merged.copyRevision()));
        }
        if (!fileRevision.equals(Optional.of(merged.fileRevision()))) {
            return new WriteResult.Stale(merged.file(), Optional.of(merged.fileRevision()));
        }
        if (merged.text().overlaps() > 0) {
            return new WriteResult.Refused(
                    "both versions change the same lines or neighboring lines; merge them in the dashboard, or keep one version");
        }
        Bytes text = merged.text().bytes();
        Uploads.Body body = uploads.body(new ByteArrayInputStream(text.unsafeArray()), "", 0, text.size());
        WriteResult saved = edits.files().put(merged.file(), body, fileRevision::equals, NewAttributes.USUAL, timeout);
        if (!(saved instanceof WriteResult.Done done)) {
            return saved;
        }
        WriteResult removed = edits.conflicts()
                .settle(new Conflicts.Settlement(copy, copyRevision, done.revision(), Conflicts.Keep.FILE), timeout);
        return removed instanceof WriteResult.Done ? saved : removed;
    }
}

package dev.lockstep.replication.scan;

import dev.lockstep.base.model.Escaped;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.scan.compare.Background;
import dev.lockstep.replication.scan.compare.DirectoryLister;
import dev.lockstep.replication.scan.compare.DirectoryLister.ListedNames;
import dev.lockstep.replication.scan.compare.FolderScanner.Cause;
import dev.lockstep.replication.scan.compare.PendingNames;
import dev.lockstep.replication.scan.observed.Problems;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// Lists each directory that the [Walk] reaches, and passes the names of its children back to the walk. Only the
/// control loop uses this class.
final class Listings {
    private static final int AT_ONCE = Walk.LISTED_MAX / 2;

    private final DirectoryLister lister;
    private final Walk walk;
    private final Background background;
    private final Consumer<RelativePath> listed;
    private final Consumer<Walk.Visit> entered;
    private final Problems unsupported = new Problems();
    private final Problems unreadable = new Problems();
    private final List<Reached> toList = new ArrayList<>();

    private record Reached(Walk.Visit visit, Inode inode) {}

    /// The result of listing one directory.
    ///
    /// @param listing empty if the directory cannot be read
    private record Listed(Reached directory, Optional<ListedNames> listing) {}

    /// @param listed is called, on any thread, for each directory that a rescan lists. It is not called if an
    ///     inotify event caused the listing.
    /// @param entered is called after each directory has been listed
    Listings(
            DirectoryLister lister,
            Walk walk,
            Background background,
            Consumer<RelativePath> listed,
            Consumer<Walk.Visit> entered) {
        this.entered = entered;
        this.lister = lister;
        this.walk = walk;
        this.background = background;
        this.listed = listed;
    }

    Problems unsupported() {
        return unsupported;
    }

    Problems unreadable() {
        return unreadable;
    }

    /// Lists a directory. If an inotify event caused the visit, the directory is listed immediately. During a
    /// full scan, directories are listed in batches.
    void add(Walk.Visit visit, Inode directory) {
        walk.list(visit);
        toList.add(new Reached(visit, directory));
        if (visit.cause() != Cause.SCAN || toList.size() == AT_ONCE) {
            listAll(visit.cause());
        }
    }

    /// Lists the directories that have been collected so far, without waiting for a full batch.
    void flush() {
        if (!toList.isEmpty()) {
            listAll(Cause.SCAN);
        }
    }

    private void listAll(Cause cause) {
        List<Reached> directories = List.copyOf(toList);
        toList.clear();
        if (cause == Cause.SCAN) {
            // A full scan checks many files and finds few changes, so it runs outside the control loop.
            background.run(
                    () -> {
                        directories.forEach(one -> listed.accept(one.visit().path()));
                        return list(directories, false);
                    },
                    this::enter);
        } else {
            directories.forEach(this::listAtOnce);
        }
    }

    /// Lists a directory in the control loop, or in a worker thread if the directory is large.
    private void listAtOnce(Reached directory) {
        try {
            enter(list(List.of(directory), true));
        } catch (DirectoryLister.TooLarge large) {
            background.run(() -> list(List.of(directory), false), this::enter);
        }
    }

    /// Lists the directories. Can be called on any thread.
    private List<Listed> list(List<Reached> directories, boolean isInLoop) {
        return directories.stream()
                .map(one -> new Listed(one, list(one.visit().path(), one.inode(), isInLoop)))
                .toList();
    }

    private Optional<ListedNames> list(RelativePath path, Inode directory, boolean isInLoop) {
        try {
            ListedNames listing = lister.list(path, directory, isInLoop);
            unreadable.clear(path);
            return Optional.of(listing);
        } catch (IOException refused) {
            unreadable.put(path, String.valueOf(refused.getMessage()));
            return Optional.empty();
        }
    }

    private void enter(List<Listed> listed) {
        listed.forEach(one -> enter(one.directory().visit(), one.directory().inode(), one.listing()));
    }

    private void enter(Walk.Visit visit, Inode directory, Optional<ListedNames> listing) {
        RelativePath path = visit.path();
        entered.accept(visit);
        walk.enter(
                visit,
                listing.map(one -> lister.toCompare(one.names(), directory))
                        .orElseGet(() -> new PendingNames(lister.observation().bounds())));
        listing.flatMap(ListedNames::unnameable)
                .ifPresent(name ->
                        unsupported.put(path, "contains a name that cannot be replicated: " + Escaped.of(name)));
    }
}

package dev.lockstep.interfaces.node;

import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.periodic.Periodic;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.OldContent;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.state.CheckedFile;
import dev.lockstep.disk.state.DamagedFile;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.history.verify.FolderAudit;
import dev.lockstep.history.verify.OldContentCheck;
import dev.lockstep.history.verify.ReadThrottle;
import dev.lockstep.history.verify.Scrub;
import dev.lockstep.history.verify.SelfCheck;
import dev.lockstep.replication.replica.FolderReplica;
import dev.lockstep.replication.replica.ReplicaStatus;
import dev.lockstep.replication.replica.core.FolderStores;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs the periodic [SelfCheck] of a node on a separate thread.
final class SelfCheckRunner implements AutoCloseable {
    private static final String FILE = "check";
    private static final int BUFFER_BYTES = 1 << 16;
    /// The self-check treats the node as busy if more than this number of changes are in progress. A smaller
    /// number is normal load.
    private static final int BUSY_MIN = 100;
    private static final long ASK_EVERY_NANOS = Duration.ofSeconds(5).toNanos();
    private static final Duration AFTER_FAILURE = Duration.ofMinutes(1);
    private static final Logger log = LoggerFactory.getLogger(SelfCheckRunner.class);

    private final Path state;
    private final DurableFiles files = new DurableFiles();
    private final FolderReplica replica;
    private final FolderAudit audit;
    private final Scrub scrub;
    private final SelfCheck check;
    private @Nullable Periodic loop;
    private volatile boolean isClosed;
    private boolean wasBusy;
    private long askedNanos = System.nanoTime() - ASK_EVERY_NANOS;

    /// @param isReceiving reports whether this node is currently receiving large files
    SelfCheckRunner(
            ThisRun run, FolderStores stores, FolderReplica replica, FolderAudit audit, BooleanSupplier isReceiving) {
        this.state = run.config().state();
        this.replica = replica;
        this.audit = audit;
        ReadThrottle pace = new ReadThrottle(System::nanoTime, this::rest);
        this.scrub = new Scrub(
                stores.index(), stores.root(), replica.repairs()::replaceDamaged, replica.repairs()::scanEdited, pace);
        this.check = new SelfCheck(
                () -> run.config().tuned().checkEvery(),
                saved(),
                new SelfCheck.Reading(scrub, new Old(stores.contents()), pace, this::rest),
                new SelfCheck.Host(
                        this::differences,
                        replica.repairs()::compareAgain,
                        () -> isReceiving.getAsBoolean() || isBusy(),
                        run.runningTime()::total,
                        InstantSource.system(),
                        this::save));
    }

    void start(Consumer<Throwable> failed) {
        loop = Periodic.paced("self-check", () -> Optional.of(step()), failed);
        loop.start();
    }

    SelfCheck.State state() {
        return check.state();
    }

    private Duration step() {
        try {
            return check.step();
        } catch (IOException failure) {
            log.atWarn().addKeyValue("cause", failure.toString()).log("the self-check failed and will continue later");
            return AFTER_FAILURE;
        }
    }

    /// Sleeps for the given time, or until the node stops.
    private void rest(Duration time) {
        try {
            if (!isClosed) {
                Thread.sleep(time);
            }
        } catch (InterruptedException stopping) {
            isClosed = true;
        }
    }

    private boolean isBusy() {
        long nowNanos = System.nanoTime();
        if (nowNanos - askedNanos >= ASK_EVERY_NANOS) {
            ReplicaStatus now = replica.status().join();
            wasBusy = !now.isFirstScanDone()
                    || now.pending() + now.toPlace() - now.unplaceable().size() > BUSY_MIN;
            askedNanos = nowNanos;
        }
        return wasBusy;
    }

    /// Returns the differences between the folder and the catalog that have no known cause. Entries that are
    /// pending or cannot be replicated are omitted, because the node's status already lists these entries with a
    /// reason.
    private List<String> differences() {
        ReplicaStatus now = replica.status().join();
        List<String> explained = Stream.concat(
                        now.pendingPaths().stream(),
                        Stream.of(now.unplaceable(), now.unreadable(), now.unsupported())
                                .flatMap(List::stream)
                                .map(Problem::path))
                .map(RelativePath::toString)
                .toList();
        return audit.tree().differences().stream()
                .filter(one -> explained.stream().noneMatch(path -> one.startsWith(path + " ")))
                .toList();
    }

    /// Gives the periodic self-check access to the old file versions in the history, so that it can verify them.
    private final class Old implements OldContentCheck {
        private final ContentStore contents;

        Old(ContentStore contents) {
            this.contents = contents;
        }

        @Override
        public List<Digest> list(@Nullable Digest after, int limit) throws IOException {
            return contents.old().after(after, limit).stream()
                    .map(OldContent::digest)
                    .toList();
        }

        @Override
        public long count(@Nullable Digest after) throws IOException {
            long[] count = {0};
            contents.old()
                    .forEach(one -> count[0] += after == null || one.digest().compareTo(after) > 0 ? 1 : 0);
            return count[0];
        }

        @Override
        public boolean verify(Digest digest, LongConsumer pace) throws IOException {
            try (FileHandle file = contents.old().open(digest)) {
                if (file == null) {
                    return true;
                }
                file.forgetCached();
                MessageDigest digester = Digest.digester();
                ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
                long at = 0;
                for (int got = file.read(buffer, at); got > 0 && !isClosed; got = file.read(buffer.clear(), at)) {
                    digester.update(buffer.flip());
                    at += got;
                    pace.accept(got);
                }
                file.forgetCached();
                return isClosed || Digest.finish(digester).equals(digest) || contents.recheck(digest);
            }
        }
    }

    // --- progress ---

    private String saved() {
        try {
            return CheckedFile.read(state, FILE).orElse("");
        } catch (DamagedFile damaged) {
            return "";
        } catch (IOException failure) {
            log.atWarn()
                    .addKeyValue("cause", failure.toString())
                    .log("the saved progress of the self-check could not be read; the self-check starts again");
            return "";
        }
    }

    private void save(String progress) {
        try {
            CheckedFile.write(files, state, FILE, progress);
        } catch (IOException failure) {
            // This failure is harmless. After a restart, the node merely repeats a part of the self-check.
            log.atWarn()
                    .addKeyValue("cause", failure.toString())
                    .log("the progress of the self-check could not be saved");
        }
    }

    @Override
    public void close() {
        isClosed = true;
        scrub.close();
        if (loop != null) {
            loop.close();
        }
        check.save();
    }
}

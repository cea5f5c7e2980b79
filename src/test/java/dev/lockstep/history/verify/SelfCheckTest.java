package dev.lockstep.history.verify;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FileKind;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.MemoryIndexStore;
import dev.lockstep.disk.index.Writer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the background check on a real folder with simulated clocks. Pauses take no real time.
final class SelfCheckTest {
    private static final Duration MONTH = Duration.ofDays(30);
    private static final Instant NOW = Instant.parse("2026-12-22T12:00:00Z");

    @TempDir
    private Path folder;

    private final FolderIndex index = new FolderIndex(new MemoryIndexStore());
    private final List<RelativePath> damaged = new ArrayList<>();
    private final List<Digest> oldRead = new ArrayList<>();
    private final List<String> differences = new ArrayList<>();
    private final NavigableSet<Digest> history = new TreeSet<>(List.of(Digest.of(Bytes.utf8("old"))));
    private int largestPart;
    private NativeFolderRoot root;
    private Duration runningTime = Duration.ZERO;
    private Duration rested = Duration.ZERO;
    /// The simulated monotonic clock, which advances by one millisecond each time it is read.
    private long nowNanos;

    private boolean isBusy;
    private boolean isRepairable = true;
    private int repairs;
    private String saved = "";
    private Scrub scrub;
    private SelfCheck check;

    @BeforeEach
    void open() throws IOException {
        root = NativeFolderRoot.open(folder);
        for (int i = 0; i < 5; i++) {
            write("f" + i, "content " + i, "content " + i);
        }
        start(MONTH);
    }

    @AfterEach
    void close() throws Exception {
        root.close();
    }

    /// @param agreed the content that the folder index records for the file. Pass a value other than `content` to
    ///     simulate a damaged file
    private void write(String name, String content, String agreed) throws IOException {
        Files.writeString(folder.resolve(name), content);
        Stamp stamp = Objects.requireNonNull(root.stat(RelativePath.of(name)));
        DiskName diskName = new DiskName(Inode.ROOT, Name.of(name));
        index.put(new IndexRecord(
                new EntryId(index.entries() + 1),
                Inode.of(stamp, diskName),
                diskName,
                new Content.File(Digest.of(Bytes.utf8(agreed)), agreed.length()),
                new Revision(1, 0),
                new Attributes(0644, 0),
                false,
                Optional.empty(),
                stamp,
                true,
                Writer.NONE,
                FileKind.PLAIN));
    }

    private void start(Duration every) {
        ReadThrottle.Rest rest = time -> rested = rested.plus(time);
        ReadThrottle pace = new ReadThrottle(() -> nowNanos += 1_000_000, rest);
        scrub = new Scrub(index, root, (record, now) -> damaged.add(index.path(record)), _ -> {}, pace);
        OldContentCheck old = new OldContentCheck() {
            @Override
            public List<Digest> list(@Nullable Digest after, int limit) {
                List<Digest> part = (after == null ? history : history.tailSet(after, false))
                        .stream().limit(limit).toList();
                largestPart = Math.max(largestPart, part.size());
                return part;
            }

            @Override
            public long count(@Nullable Digest after) {
                return (after == null ? history : history.tailSet(after, false)).size();
            }

            @Override
            public boolean verify(Digest digest, LongConsumer reading) {
                return oldRead.add(digest);
            }
        };
        Runnable repair = () -> {
            repairs++;
            if (isRepairable) {
                differences.clear();
            }
        };
        check = new SelfCheck(
                () -> every,
                saved,
                new SelfCheck.Reading(scrub, old, pace, rest),
                new SelfCheck.Host(
                        () -> List.copyOf(differences),
                        repair,
                        () -> isBusy,
                        () -> runningTime,
                        () -> NOW,
                        text -> saved = text));
    }

    /// Runs the check until no more work is due.
    private void work() throws IOException {
        while (check.step().isZero()) {
            runningTime = runningTime.plusMillis(1);
        }
    }

    @Test
    void periodicCheckFindsADamagedFileAndRunsOncePerInterval() throws Exception {
        write("rotten", "c0ntent", "content");
        work();
        assertThat(damaged).as("the node has only just started").isEmpty();

        runningTime = Duration.ofHours(2);
        work();
        assertThat(damaged).containsExactly(RelativePath.of("rotten"));
        assertThat(oldRead).hasSize(1);
        assertThat(check.state().finishedMillis()).isEqualTo(NOW.toEpochMilli());
        assertThat(check.state().differences()).singleElement().asString().startsWith("rotten is damaged");

        runningTime = runningTime.plus(MONTH).minusHours(1);
        work();
        assertThat(damaged).hasSize(1);
        runningTime = runningTime.plusHours(2);
        work();
        assertThat(damaged).hasSize(2);
    }

    @Test
    void selfCheckSkipsAlreadyVerifiedFilesAfterARestart() throws Exception {
        runningTime = Duration.ofHours(2);
        check.step();
        for (int i = 0; i < 3; i++) {
            check.step();
        }
        assertThat(scrub.progress().bytes()).isEqualTo(3L * "content 0".length());
        check.save();
        start(MONTH);
        work();
        assertThat(scrub.progress().bytes()).isEqualTo(2L * "content 0".length());
        assertThat(oldRead).hasSize(1);
    }

    @Test
    void selfCheckReadsEachCurrentAndOldFileVersionExactlyOnce() throws Exception {
        for (int i = 5; i < 2 * FileCursor.PAGE_RECORDS + 1; i++) {
            write("f" + i, "content x", "content x");
        }
        for (int i = 0; i < SelfCheck.OLD_PART + 5; i++) {
            history.add(Digest.of(Bytes.utf8("old " + i)));
        }
        runningTime = Duration.ofHours(2);
        check.step();
        check.step();
        assertThat(check.state().filesLeft()).isEqualTo(index.entries() + history.size() - 1);

        work();

        assertThat(scrub.progress().bytes()).isEqualTo(index.entries() * "content x".length());
        assertThat(oldRead).isEqualTo(List.copyOf(history));
        assertThat(largestPart).isEqualTo(SelfCheck.OLD_PART);
        assertThat(check.state().filesLeft()).isZero();
    }

    @Test
    void selfCheckSkipsAlreadyVerifiedFileVersionsAfterARestart() throws Exception {
        history.add(Digest.of(Bytes.utf8("older")));
        runningTime = Duration.ofHours(2);
        while (oldRead.isEmpty()) {
            check.step();
        }
        check.save();
        start(MONTH);
        work();
        assertThat(oldRead).isEqualTo(List.copyOf(history));
        assertThat(scrub.progress().bytes()).isZero();
    }

    @Test
    void busyNodeDelaysTheSelfCheckByAtMostAnHour() throws Exception {
        runningTime = Duration.ofHours(2);
        check.step();
        isBusy = true;
        assertThat(check.step()).isPositive();
        assertThat(scrub.progress().bytes()).isZero();
        runningTime = runningTime.plusHours(2);
        assertThat(check.step()).isZero();
        assertThat(scrub.progress().bytes()).isPositive();
    }

    @Test
    void selfCheckReportsOnlyInconsistenciesThatItCannotRepair() throws Exception {
        runningTime = Duration.ofHours(2);
        differences.add("f1 is here twice");
        check.step();
        assertThat(repairs).isEqualTo(1);
        assertThat(check.state().repaired()).isEqualTo(1);
        assertThat(check.state().differences()).isEmpty();

        isRepairable = false;
        differences.add("f2 is missing here");
        runningTime = runningTime.plusDays(1);
        check.step();
        assertThat(check.state().differences()).containsExactly("f2 is missing here");
    }

    @Test
    void selfCheckIsThrottledEvenIfAllFilesAreSmall() throws Exception {
        runningTime = Duration.ofHours(2);
        work();
        assertThat(rested).isBetween(Duration.ofMillis(100), Duration.ofMillis(19 * nowNanos / 1_000_000));
    }

    @Test
    void disabledSelfCheckDoesNothing() throws Exception {
        start(Duration.ZERO);
        runningTime = MONTH;
        differences.add("f1 is here twice");
        work();
        assertThat(repairs).isZero();
        assertThat(scrub.progress().bytes()).isZero();
        assertThat(check.state().isOn()).isFalse();
    }

    @Test
    void backgroundCheckSpendsAtMostFivePercentOfTheTimeReading() {
        long[] nowNanos = {0};
        Duration[] waited = {Duration.ZERO};
        ReadThrottle pace = new ReadThrottle(() -> nowNanos[0], time -> waited[0] = waited[0].plus(time));
        for (int i = 0; i < 100; i++) {
            nowNanos[0] += Duration.ofMillis(50).toNanos();
            pace.accept(1 << 16);
        }
        assertThat(waited[0]).isEqualTo(Duration.ofSeconds(95));
        waited[0] = Duration.ZERO;
        for (int i = 0; i < 1600; i++) {
            pace.accept(1 << 16);
        }
        assertThat(waited[0].toMillis()).as("100 MiB from a fast disk").isBetween(12_000L, 12_600L);
    }
}

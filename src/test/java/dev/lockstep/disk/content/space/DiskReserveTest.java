package dev.lockstep.disk.content.space;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.metadata.FreeSpace;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/// Tests the reserve on a model of a disk that other programs fill.
final class DiskReserveTest {
    private static final long MIB = 1 << 20;
    private static final long RESERVE_BYTES = 128 * MIB;

    private final List<Directory> directories = new ArrayList<>();
    private long totalBytes = 10_000 * MIB;
    private long totalInodes = 100_000;
    private long otherBytes;
    private long otherInodes;
    /// The space that only this process may use, like root on ext4.
    private long privilegedBytes;

    private long quotaBytes = Long.MAX_VALUE;
    private boolean freesAtSync;
    private long unsyncedBytes;

    private final class Directory implements DiskReserve.Pieces {
        private final Map<Integer, Long> pieces = new HashMap<>();

        @Override
        public FreeSpace freeSpace() {
            return new FreeSpace(
                    totalBytes, Math.max(0, freeBytes() - privilegedBytes), freeInodes(), totalInodes, freeBytes());
        }

        @Override
        public void allocate(int number, long bytes) throws FolderException {
            if (!canAllocate(bytes)) {
                throw FolderException.of(Errno.NO_SPACE, "allocate", RelativePath.ROOT);
            }
            pieces.put(number, bytes);
        }

        @Override
        public void remove(int number) {
            unsyncedBytes += freesAtSync ? pieces.getOrDefault(number, 0L) : 0;
            pieces.remove(number);
        }

        @Override
        public void removeAll() {
            pieces.clear();
        }

        @Override
        public void sync() {
            unsyncedBytes = 0;
        }

        @Override
        public boolean canAllocate(long bytes) {
            return bytes <= Math.min(freeBytes(), quotaBytes - heldBytes()) && freeInodes() > 0;
        }
    }

    private long heldBytes() {
        return directories.stream()
                .flatMap(one -> one.pieces.values().stream())
                .mapToLong(Long::longValue)
                .sum();
    }

    private long freeBytes() {
        return totalBytes - otherBytes - heldBytes() - unsyncedBytes;
    }

    private long freeInodes() {
        return totalInodes
                - otherInodes
                - directories.stream().mapToLong(one -> one.pieces.size()).sum();
    }

    private DiskReserve addFolder() throws IOException {
        directories.add(new Directory());
        return start(directories.getLast());
    }

    private DiskReserve start(Directory directory) throws IOException {
        DiskReserve reserve = new DiskReserve(directory, RESERVE_BYTES, directories::size);
        reserve.releaseForStart();
        reserve.tend();
        return reserve;
    }

    private void fill() {
        otherBytes += freeBytes();
    }

    private void fillAndWait(DiskReserve reserve) {
        fill();
        reserve.tend();
        reserve.tend();
    }

    /// Like `cp`, the program stops at its first failed write.
    @Test
    void programThatFillsTheDiskSlowlyGetsNothingOfTheReserve() throws IOException {
        DiskReserve reserve = addFolder();
        otherBytes += freeBytes() - 30 * MIB;
        while (freeBytes() >= MIB) {
            otherBytes += MIB;
            boolean _ = reserve.admits(1_000);
            reserve.tend();
        }

        assertThat(heldBytes()).isEqualTo(RESERVE_BYTES);
    }

    @Test
    void fullDiskIsReportedEvenIfPruningFreesSpaceBeforeAPieceIsReleased() throws IOException {
        DiskReserve reserve = addFolder();
        fill();
        reserve.tend();

        otherBytes -= 50 * MIB;
        reserve.tend();

        assertThat(heldBytes()).isEqualTo(RESERVE_BYTES);
        assertThat(reserve.isShort()).isTrue();
    }

    @Test
    void logGetsSpaceOnceTheDiskIsFull() throws IOException {
        DiskReserve reserve = addFolder();
        assertThat(heldBytes()).isEqualTo(RESERVE_BYTES);
        assertThat(reserve.isShort()).isFalse();

        fill();
        assertThat(reserve.admits(1)).isFalse();
        fillAndWait(reserve);

        assertThat(reserve.admits(4 * MIB)).isTrue();
        assertThat(freeBytes()).isBetween(4 * MIB, 16 * MIB);
        assertThat(reserve.isShort()).isTrue();
    }

    @Test
    void diskMayFillSeveralTimesBeforeTheLogIsPaused() throws IOException {
        DiskReserve reserve = addFolder();
        int fills = 0;
        while (!reserve.isPaused()) {
            fillAndWait(reserve);
            fills++;
        }

        assertThat(fills).isEqualTo(9);
        assertThat(reserve.admits(1)).isFalse();
        assertThat(heldBytes()).isEqualTo(RESERVE_BYTES / 4);
    }

    @Test
    void lastQuarterServesAVoteAndTheNextStart() throws IOException {
        DiskReserve reserve = addFolder();
        while (reserve.admits(0)) {
            fillAndWait(reserve);
        }

        reserve.releaseForVote();
        assertThat(freeBytes()).isEqualTo(MIB);

        fill();
        new DiskReserve(directories.getFirst(), RESERVE_BYTES, () -> 1).releaseForStart();
        assertThat(freeBytes()).isEqualTo(RESERVE_BYTES / 4 - MIB);
    }

    @Test
    void startKeepsTheReserveUnlessTheDiskOrTheQuotaIsFull() throws IOException {
        var _ = addFolder();
        DiskReserve next = new DiskReserve(directories.getFirst(), RESERVE_BYTES, () -> 1);
        next.releaseForStart();
        assertThat(heldBytes()).isEqualTo(RESERVE_BYTES);

        quotaBytes = RESERVE_BYTES;
        next.releaseForStart();
        assertThat(heldBytes()).isZero();
    }

    @Test
    void reserveComesBackWhenThereIsSpace() throws IOException {
        DiskReserve reserve = addFolder();
        fillAndWait(reserve);

        otherBytes -= 100 * MIB;
        reserve.tend();
        assertThat(heldBytes()).isEqualTo(RESERVE_BYTES);
        assertThat(reserve.isShort()).isTrue();

        otherBytes = 0;
        reserve.tend();
        assertThat(reserve.isShort()).isFalse();
    }

    @Test
    void oneStepIsEnoughIfTheFileSystemFreesBlocksOnlyAtASync() throws IOException {
        freesAtSync = true;
        DiskReserve reserve = addFolder();
        fillAndWait(reserve);
        reserve.tend();

        assertThat(reserve.isPaused()).isFalse();
        assertThat(heldBytes()).isEqualTo(RESERVE_BYTES - 12 * MIB);
    }

    @Test
    void inodesAreReleasedToo() throws IOException {
        DiskReserve reserve = addFolder();
        otherInodes += freeInodes();

        assertThat(reserve.admits(0)).isTrue();
        assertThat(freeInodes()).isEqualTo(16);
    }

    @Test
    void snapshotThatCannotFitReleasesNothing() throws IOException {
        DiskReserve reserve = addFolder();
        otherBytes += freeBytes() - 20 * MIB;
        reserve.tend();
        reserve.tend();

        assertThat(reserve.admits(500 * MIB)).isFalse();
        assertThat(heldBytes()).isEqualTo(RESERVE_BYTES);
    }

    @Test
    void rootContinuesInTheSpaceThatOtherUsersDoNotGet() throws IOException {
        privilegedBytes = 500 * MIB;
        DiskReserve reserve = addFolder();
        fillAndWait(reserve);

        assertThat(reserve.admits(MIB)).isTrue();
    }

    @Test
    void allFoldersTogetherTakeAboutASixteenthOfASmallDisk() throws IOException {
        totalBytes = 1_024 * MIB;
        totalInodes = 8_000;
        List<DiskReserve> all = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            all.add(addFolder());
            all.forEach(DiskReserve::tend);
            assertThat(heldBytes()).isBetween(totalBytes / 20, totalBytes / 12);
            assertThat(totalInodes - freeInodes()).isLessThan(totalInodes / 12);
        }
    }

    /// Other programs fill and empty the disk, the log writes, and the node restarts, in random order.
    @Test
    void admittedWriteAlwaysFitsAndIdleReserveIsStable() throws IOException {
        for (int seed = 1; seed <= 50; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            directories.clear();
            otherBytes = 0;
            totalBytes = (32 * MIB) << random.nextInt(10);
            DiskReserve reserve = addFolder();
            for (int step = 0; step < 100; step++) {
                long bytes = random.nextLong(4 * MIB);
                switch (random.nextInt(5)) {
                    case 0 -> fill();
                    case 1 -> otherBytes -= Math.min(otherBytes, 8 * bytes);
                    case 2 -> reserve = start(directories.getFirst());
                    case 3 -> otherBytes += reserve.admits(bytes) ? bytes : 0;
                    default -> {
                        reserve.tend();
                        reserve.tend();
                        long held = heldBytes();
                        reserve.tend();
                        assertThat(heldBytes()).as("seed %d", seed).isEqualTo(held);
                    }
                }
                assertThat(freeBytes()).as("seed %d", seed).isNotNegative();
                assertThat(heldBytes())
                        .as("seed %d", seed)
                        .isEqualTo(reserve.bytes())
                        .isLessThanOrEqualTo(totalBytes / 16);
            }
        }
    }
}

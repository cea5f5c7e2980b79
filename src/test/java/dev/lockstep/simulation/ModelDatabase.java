package dev.lockstep.simulation;

import dev.lockstep.base.model.Bytes;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/// SQLite's file formats for the [DatabaseProgram], on byte arrays. This is independent of the production code.
record ModelDatabase(int pageBytes) {
    private static final long JOURNAL_MAGIC = 0xd9d505f920a163d7L;
    private static final int WAL_MAGIC = 0x377f0683;
    private static final int SECTOR = 512;

    /// Returns the image after a transaction, which changes a few pages and sometimes the size.
    byte[] next(byte[] image, int transaction, RandomGenerator random) {
        int pages = image.length == 0 ? 10 : image.length / pageBytes + (random.nextInt(20) == 0 ? 1 : 0);
        ByteBuffer next = ByteBuffer.wrap(Arrays.copyOf(image, pages * pageBytes));
        next.put(Bytes.utf8("SQLite format 3\0").buffer()).putChar((char) pageBytes);
        for (int page : List.of(0, random.nextInt(pages), pages - 1)) {
            next.putInt(page * pageBytes + 100, transaction).putInt((page + 1) * pageBytes - 203, transaction);
        }
        return next.array();
    }

    List<Integer> changedPages(byte[] before, byte[] after) {
        return IntStream.range(0, after.length / pageBytes)
                .filter(page ->
                        (page + 1) * pageBytes > before.length || !Arrays.equals(page(before, page), page(after, page)))
                .boxed()
                .toList();
    }

    byte[] page(byte[] image, int page) {
        return Arrays.copyOfRange(image, page * pageBytes, (page + 1) * pageBytes);
    }

    static byte[] written(byte[] file, int offset, byte[] bytes) {
        return ByteBuffer.wrap(Arrays.copyOf(file, Math.max(file.length, offset + bytes.length)))
                .put(offset, bytes)
                .array();
    }

    byte[] journal(byte[] before, byte[] after) {
        List<Integer> pages = changedPages(/* before= */ after, /* after= */ before);
        ByteBuffer out = ByteBuffer.allocate(SECTOR + pages.size() * (pageBytes + 8));
        out.putLong(JOURNAL_MAGIC)
                .putInt(pages.size())
                .putInt(7)
                .putInt(before.length / pageBytes)
                .putInt(SECTOR)
                .putInt(pageBytes)
                .position(SECTOR);
        pages.forEach(page -> out.putInt(page + 1).put(page(before, page)).putInt(7 + sum(page(before, page))));
        return out.array();
    }

    private static int sum(byte[] page) {
        return IntStream.iterate(page.length - 200, at -> at > 0, at -> at - 200)
                .map(at -> page[at] & 0xff)
                .sum();
    }

    byte[] walHeader(long salt) {
        ByteBuffer out = ByteBuffer.allocate(32)
                .putInt(WAL_MAGIC)
                .putInt(3_007_000)
                .putInt(pageBytes)
                .putInt(0)
                .putLong(salt);
        return out.putLong(sum(0, out.slice(0, 24))).array();
    }

    /// Returns the frame that continues a log at `offset`.
    byte[] frame(byte[] log, int offset, int number, byte[] page, int pagesAfterCommit) {
        ByteBuffer in = ByteBuffer.wrap(log);
        ByteBuffer out = ByteBuffer.allocate(24 + pageBytes)
                .putInt(number)
                .putInt(pagesAfterCommit)
                .putLong(in.getLong(16));
        long before = in.getLong(offset == 32 ? 24 : offset - pageBytes - 8);
        return out.putLong(sum(sum(before, out.slice(0, 8)), ByteBuffer.wrap(page)))
                .put(page)
                .array();
    }

    private static long sum(long before, ByteBuffer words) {
        ByteBuffer sums = ByteBuffer.allocate(8).putLong(before);
        for (int at = 0; words.hasRemaining(); at = 4 - at) {
            sums.putInt(at, sums.getInt(0) + sums.getInt(4) + words.getInt());
        }
        return sums.getLong(0);
    }

    /// Returns what a connection would find.
    byte[] recovered(byte[] main, byte[] journal, byte[] log) {
        byte[] image = main;
        ByteBuffer in = ByteBuffer.wrap(journal);
        if (main.length > 0
                && journal.length >= SECTOR
                && in.getLong(0) == JOURNAL_MAGIC
                && in.getInt(24) == pageBytes) {
            image = Arrays.copyOf(main, in.getInt(16) * pageBytes);
            for (int i = 0, at = SECTOR;
                    i < in.getInt(8) && at + pageBytes + 8 <= journal.length;
                    i++, at += pageBytes + 8) {
                byte[] page = Arrays.copyOfRange(journal, at + 4, at + 4 + pageBytes);
                if (in.getInt(at + 4 + pageBytes) != in.getInt(12) + sum(page)) {
                    break;
                }
                image = written(image, (in.getInt(at) - 1) * pageBytes, page);
            }
        }
        return image.length == 0 || log.length < 32 ? image : replayed(image, log);
    }

    private byte[] replayed(byte[] main, byte[] log) {
        ByteBuffer in = ByteBuffer.wrap(log);
        byte[] image = main;
        byte[] next = main;
        boolean isValid = Arrays.equals(walHeader(in.getLong(16)), Arrays.copyOf(log, 32));
        for (int at = 32; isValid && at + 24 + pageBytes <= log.length; at += 24 + pageBytes) {
            byte[] page = Arrays.copyOfRange(log, at + 24, at + 24 + pageBytes);
            isValid = in.slice(at, 24 + pageBytes)
                    .equals(ByteBuffer.wrap(frame(log, at, in.getInt(at), page, in.getInt(at + 4))));
            next = isValid ? written(next, (in.getInt(at) - 1) * pageBytes, page) : next;
            image = isValid && in.getInt(at + 4) > 0 ? next : image;
        }
        return image;
    }
}

package dev.lockstep.disk.index;

import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Revision;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/// Encodes and decodes a [FileKind]. It follows the other fields of a record, where release 1.2 ignores it.
final class KindBytes {
    static final int BYTES_MAX = 64;
    /// Release 1.2 stored a note about each database under this prefix and the file's inode.
    static final byte[] OLD_NOTES = {'d'};

    private static final byte PLAIN = 0;
    private static final byte GROWING = 1;
    private static final byte DATABASE = 2;
    private static final byte FORKED_DATABASE = 3;

    private KindBytes() {}

    static void put(ByteBuffer out, FileKind kind) {
        switch (kind) {
            case FileKind.Plain() -> out.put(PLAIN);
            case FileKind.Growing() -> out.put(GROWING);
            case FileKind.Database(long proof, var update, var fork) -> {
                out.put(fork.isPresent() ? FORKED_DATABASE : DATABASE)
                        .putLong(proof)
                        .putLong(update.map(FileKind.Update::checksum).orElse(0L));
                put(out, update.map(FileKind.Update::revision).orElse(Revision.NONE));
                fork.ifPresent(one ->
                        put(out.putLong(one.copy().value()), one.revision()).putLong(one.divergedMillis()));
            }
        }
    }

    static FileKind kind(ByteBuffer in) {
        byte tag = in.get();
        return switch (tag) {
            case PLAIN -> FileKind.PLAIN;
            case GROWING -> FileKind.GROWING;
            default -> database(in, () -> tag == FORKED_DATABASE);
        };
    }

    static FileKind ofOldNote(ByteBuffer in) {
        return database(in, in::hasRemaining);
    }

    private static FileKind database(ByteBuffer in, BooleanSupplier isForked) {
        return new FileKind.Database(
                in.getLong(),
                Optional.of(new FileKind.Update(in.getLong(), revision(in))).filter(one -> one.checksum() != 0),
                isForked.getAsBoolean()
                        ? Optional.of(new FileKind.Fork(new EntryId(in.getLong()), revision(in), in.getLong()))
                        : Optional.empty());
    }

    private static Revision revision(ByteBuffer in) {
        return new Revision(in.getLong(), in.getInt());
    }

    private static ByteBuffer put(ByteBuffer out, Revision revision) {
        return out.putLong(revision.logIndex()).putInt(revision.position());
    }
}

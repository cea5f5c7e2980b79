package dev.lockstep.disk.index;

import dev.lockstep.base.model.Attributes;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/// The attributes that this node is about to give a file. The intents of a run share one row of the folder index,
/// and become an [IndexRecord.Intent] only if the node is killed during the run.
///
/// @param ctimeNanos the ctime in the file's index record, which tells whether the record has been updated since
public record AttributeIntent(Inode file, long ctimeNanos, Attributes attributes) {
    private static final int BYTES_MAX = 2048;

    /// Returns whether the attributes fit into the shared row.
    public static boolean canHold(Attributes attributes) {
        return attributes.variableBytes() == 0;
    }

    /// Returns whether the record does not show the result of this change yet.
    public boolean isOpenFor(IndexRecord record) {
        return record.intent().isEmpty()
                && record.stamp().ctimeNanos() == ctimeNanos
                && !record.attributes().equals(attributes);
    }

    static byte[] encode(Collection<AttributeIntent> intents) {
        ByteArrayOutputStream row = new ByteArrayOutputStream();
        ByteBuffer out = ByteBuffer.allocate(BYTES_MAX);
        for (AttributeIntent one : intents) {
            RecordBytes.put(out.clear(), one.file);
            RecordBytes.put(out.putLong(one.ctimeNanos), one.attributes);
            row.write(out.array(), 0, out.position());
        }
        return row.toByteArray();
    }

    static List<AttributeIntent> decode(byte[] row) {
        List<AttributeIntent> intents = new ArrayList<>();
        for (ByteBuffer in = ByteBuffer.wrap(row); in.hasRemaining(); ) {
            intents.add(new AttributeIntent(RecordBytes.inode(in), in.getLong(), RecordBytes.attributes(in)));
        }
        return intents;
    }
}

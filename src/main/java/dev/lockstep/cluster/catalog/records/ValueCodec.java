package dev.lockstep.cluster.catalog.records;

import com.google.protobuf.ByteString;
import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.ExtendedAttributes;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;

/// Encodes and decodes the values that occur both in commands and in stored records. The `read` methods throw
/// [IllegalArgumentException] if a message is invalid.
final class ValueCodec {
    private static final int LINK_BYTES_MAX = 4095;

    private ValueCodec() {}

    static Wire.Revision write(Revision revision) {
        return Wire.Revision.newBuilder()
                .setLogIndex(revision.logIndex())
                .setPosition(revision.position())
                .build();
    }

    static Revision read(Wire.Revision revision) {
        return new Revision(revision.getLogIndex(), revision.getPosition());
    }

    static Wire.Attributes write(Attributes attributes) {
        return Wire.Attributes.newBuilder()
                .setMode(attributes.mode())
                .setMtimeNanos(attributes.mtimeNanos())
                .setOwner(attributes.owner())
                .setGroup(attributes.group())
                .setExtended(Messages.share(attributes.extended().encoded()))
                .build();
    }

    static Attributes read(Wire.Attributes attributes) {
        return new Attributes(
                attributes.getMode(),
                attributes.getMtimeNanos(),
                attributes.getOwner(),
                attributes.getGroup(),
                extended(attributes.getExtended()));
    }

    static ExtendedAttributes extended(ByteString encoded) {
        return encoded.isEmpty() ? ExtendedAttributes.NONE : new ExtendedAttributes(Messages.copy(encoded));
    }

    /// @param carried the file contents that are embedded in the command. If a file's content is among them, only
    ///     its position in `carried` is encoded
    static Wire.Content write(Content content, CarriedContents carried) {
        Wire.Content.Builder message = Wire.Content.newBuilder();
        switch (content) {
            case Content.File file -> message.setFile(file(file, carried));
            case Content.Directory() -> message.setDirectory(Messages.share(Bytes.EMPTY));
            case Content.Symlink(Bytes target) -> message.setLinkTarget(Messages.share(target));
        }
        return message.build();
    }

    private static Wire.File file(Content.File file, CarriedContents carried) {
        int number = carried.numberOf(file);
        Wire.File.Builder message = Wire.File.newBuilder();
        return number > 0
                ? message.setNumber(number).build()
                : message.setDigest(Messages.share(file.digest().bytes()))
                        .setSizeBytes(file.sizeBytes())
                        .build();
    }

    static Content read(Wire.Content content, CarriedContents carried) {
        return switch (content.getKindCase()) {
            case FILE -> file(content.getFile(), carried);
            case DIRECTORY -> new Content.Directory();
            case LINK_TARGET -> new Content.Symlink(linkTarget(Messages.copy(content.getLinkTarget())));
            case KIND_NOT_SET -> throw new IllegalArgumentException("an entry has an unknown file type");
        };
    }

    private static Content.File file(Wire.File file, CarriedContents carried) {
        return file.getNumber() != 0
                ? carried.file(file.getNumber())
                : carried.checked(new Content.File(new Digest(Messages.copy(file.getDigest())), file.getSizeBytes()));
    }

    private static Bytes linkTarget(Bytes target) {
        if (target.size() == 0 || target.size() > LINK_BYTES_MAX) {
            throw new IllegalArgumentException("a symlink target has an invalid length of " + target.size() + " bytes");
        }
        for (int i = 0; i < target.size(); i++) {
            if (target.at(i) == 0) {
                throw new IllegalArgumentException("a symlink target contains a zero byte");
            }
        }
        return target;
    }

    static void requireAtMost(int max, int count) {
        if (count > max) {
            throw new IllegalArgumentException("a list has " + count + " elements, but the limit is " + max);
        }
    }
}

package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.disk.folder.metadata.AccessLists;
import dev.lockstep.disk.owners.TopPermissions;
import java.util.Base64;

/// Converts [TopPermissions] to and from their message, and that message to and from one word of text.
public final class TopCodec {
    private TopCodec() {}

    public static Wire.Top encode(TopPermissions top) {
        return Wire.Top.newBuilder()
                .setOwner(top.owner())
                .setGroup(top.group())
                .setDirectoryBits(top.directoryBits())
                .setLists(top.lists().toString())
                .setIsByNumber(top.isByNumber())
                .setIsOwnedByNode(top.isOwnedByNode())
                .build();
    }

    public static TopPermissions decode(Wire.Top top) {
        return new TopPermissions(
                top.getOwner(),
                top.getGroup(),
                top.getDirectoryBits(),
                AccessLists.parse(top.getLists()),
                top.getIsByNumber(),
                top.getIsOwnedByNode());
    }

    static String word(Wire.Top top) {
        return Base64.getEncoder().encodeToString(top.toByteArray());
    }

    /// @throws IllegalArgumentException if the word is malformed
    static Wire.Top parse(String word) {
        return Messages.decode(Wire.Top.parser(), Bytes.wrap(Base64.getDecoder().decode(word)));
    }
}

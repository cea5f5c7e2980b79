package dev.lockstep.replication.transfer;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import java.util.Optional;

/// A content that this node is receiving, and that is large or has taken a second.
///
/// @param path          of the file in the folder; empty if the sender did not name it
/// @param receivedBytes out of `content.sizeBytes()`
/// @param source        the node that sends the content
/// @param bytesPerSecond since this source began
public record Receiving(
        Content.File content, Optional<RelativePath> path, long receivedBytes, NodeId source, long bytesPerSecond) {}

package dev.lockstep.replication.transfer;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import java.util.Optional;

/// The progress of a download that is large or has already taken more than a second.
///
/// @param path the path of the file in the folder; empty if the sender did not provide it
/// @param receivedBytes how many of the content's bytes have been received
/// @param source the node that is sending the content
/// @param bytesPerSecond the average rate since the download from this source began
public record Receiving(
        Content.File content, Optional<RelativePath> path, long receivedBytes, NodeId source, long bytesPerSecond) {}

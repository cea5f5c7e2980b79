/// Transfers file contents between nodes, outside the Raft log. In this package, *a content* is the data of one
/// version of a file, identified by its digest. In: contents to store on a majority of the voters, or to fetch
/// from peers. Out: the same contents, verified and durable. Memory use does not depend on the size of a file.
///
/// A peer is *near* if the link to it has a low latency, and *far* otherwise. A *call* is a single request with
/// its response, and a *stream* is a separate connection for bulk data.
///
/// Contents of up to 32 KiB are sent in the log when they are proposed. This package transfers contents in four
/// ways:
///
/// | size | direction | method | classes |
/// |---|---|---|---|
/// | up to 8 MiB | sent to a near peer | many in one batch, over a stream | [BatchSender], [BatchReceiver] |
/// | up to 1 MiB in total | fetched | many in one request, over a stream from a near peer | [GroupStreams],
/// [ContentGroups] |
/// | over 8 MiB | fetched from a near peer | in ranges, over a dedicated stream | [ContentStreams] |
/// | any | fetched | in ranges, with one `content.fetch` call for each | [Pulls], [ContentCalls] |
///
/// To send a content that is too large for a batch, or to send a content to a far peer, a node asks the peer to
/// fetch it (see [StageCall]). Calls are also the fallback when a stream fails.
///
/// A *range* is any contiguous part of a content. A *chunk* is a range whose boundaries are chosen by
/// content-defined chunking. For contents of 1 MiB or more, [DeltaFetch] skips the chunks that the previous
/// revision already contains.
///
/// May use `content`, `content.chunks`, `content.read`, `content.space`, `link`, `stream` and `wire`.
@NullMarked
package dev.lockstep.replication.transfer;

import org.jspecify.annotations.NullMarked;

/// Transfers contents between nodes, outside of the log. In: contents to make durable on peers, or to fetch. Out: the
/// same contents, verified and durable. Memory use does not depend on the size of a content.
///
/// Contents up to 32 KiB travel in the log, and never come here. The others travel in one of four ways:
///
/// | size | direction | way | types |
/// |---|---|---|---|
/// | up to 8 MiB | sent to a near peer | many in one batch, over a stream | [BatchSender], [BatchReceiver] |
/// | up to 1 MiB together | fetched | many in one call, `content.together` | [Pulls] |
/// | over 8 MiB | fetched from a near peer | in ranges, over a stream of its own | [ContentStreams] |
/// | any | fetched | in ranges, one call `content.fetch` for each | [Pulls], [ContentCalls] |
///
/// To send a content that fits no batch, or to a far peer, a node asks that peer to fetch it ([StageCall]). Calls are
/// also the fallback when a stream fails. A *range* is any run of bytes of a content. A *chunk* is a range whose ends
/// content-defined chunking has chosen; from 1 MiB on, [DeltaFetch] skips the chunks that the previous revision has.
///
/// May use `content`, `content.chunks`, `content.read`, `content.space`, `link`, `stream` and `wire`.
@NullMarked
package dev.lockstep.replication.transfer;

import org.jspecify.annotations.NullMarked;

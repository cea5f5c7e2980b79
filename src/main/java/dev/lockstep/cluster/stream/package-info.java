/// Connections that carry raw bytes, with or without TLS. In: a connected socket. Out: full buffers, in order.
/// Independent of members and contents.
@NullMarked
package dev.lockstep.cluster.stream;

import org.jspecify.annotations.NullMarked;

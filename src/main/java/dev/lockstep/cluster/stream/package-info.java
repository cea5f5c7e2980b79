/// Connections that carry raw bytes, with or without TLS. In: a connected socket. Out: completely filled buffers,
/// in order. This package knows nothing about members or file contents.
@NullMarked
package dev.lockstep.cluster.stream;

import org.jspecify.annotations.NullMarked;

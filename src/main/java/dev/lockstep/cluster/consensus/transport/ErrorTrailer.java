package dev.lockstep.cluster.consensus.transport;

import dev.lockstep.base.failure.CodedException;
import dev.lockstep.base.failure.ErrorCode;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.jspecify.annotations.Nullable;

/// Carries the code of a failed call in a gRPC trailer, as `CODE DETAIL`.
final class ErrorTrailer {
    private static final Metadata.Key<String> KEY = Metadata.Key.of("lockstep-error", Metadata.ASCII_STRING_MARSHALLER);

    private ErrorTrailer() {}

    /// The code of a cause is not sent, because it may be a third node's verdict on this node, not on the caller.
    static Metadata of(Throwable failure) {
        String value =
                failure instanceof CodedException own ? own.code().text() + " " + own.detail() : ErrorCode.OTHER.text();
        Metadata trailers = new Metadata();
        trailers.put(KEY, value.strip());
        return trailers;
    }

    static CodedException read(@Nullable Metadata trailers, String message) {
        String value = trailers == null ? null : trailers.get(KEY);
        if (value == null) {
            // gRPC itself has ended the call.
            return new CodedException(ErrorCode.OTHER, message);
        }
        String[] parts = value.split(" ", 2);
        return new CodedException(ErrorCode.parse(parts[0]), message, parts.length == 2 ? parts[1] : "");
    }
}

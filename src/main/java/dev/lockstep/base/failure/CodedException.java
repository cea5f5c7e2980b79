package dev.lockstep.base.failure;

import java.io.IOException;

/// A failure with an [ErrorCode]. If the handler of a peer's call throws it, the peer receives an equal code and
/// detail.
public class CodedException extends IOException {
    private final ErrorCode code;
    private final String detail;

    public CodedException(ErrorCode code, String message) {
        this(code, message, "");
    }

    public CodedException(ErrorCode code, String message, String detail) {
        super(message);
        this.code = code;
        this.detail = detail;
    }

    protected CodedException(String message, Throwable cause) {
        super(message, cause);
        this.code = ErrorCode.OTHER;
        this.detail = "";
    }

    public static CodedException unknownCall(String method) {
        return new CodedException(ErrorCode.UNKNOWN_CALL, "no such call: " + method);
    }

    public ErrorCode code() {
        return code;
    }

    /// Returns the value that the description of the code names, or an empty string.
    public String detail() {
        return detail;
    }
}

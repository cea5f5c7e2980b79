package dev.lockstep.interfaces.volumes;

import java.io.IOException;

/// The state of a volume forbids an order. The message is one line for the user.
public final class VolumeRefused extends IOException {
    private final Reason reason;

    public enum Reason {
        UNKNOWN,
        IN_USE,
        /// Its directory would be inside another volume, or contain one.
        TAKEN,
        /// Files or the majority are missing; the same order may succeed later.
        NOT_READY
    }

    public VolumeRefused(Reason reason, String message) {
        super(message);
        this.reason = reason;
    }

    public static VolumeRefused unknown(VolumeName name) {
        return new VolumeRefused(Reason.UNKNOWN, "no volume is called " + name + "; `lockstep volumes` lists them");
    }

    public Reason reason() {
        return reason;
    }
}

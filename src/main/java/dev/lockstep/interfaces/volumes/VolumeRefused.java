package dev.lockstep.interfaces.volumes;

import java.io.IOException;

/// Thrown if the state of a volume does not allow an operation. The message is one line for the user.
public final class VolumeRefused extends IOException {
    private final Reason reason;

    public enum Reason {
        UNKNOWN,
        IN_USE,
        /// The directory of the volume would be inside another volume, or would contain another volume.
        TAKEN,
        /// Files have not arrived yet, or no majority is reachable. The same operation may succeed later.
        NOT_READY
    }

    public VolumeRefused(Reason reason, String message) {
        super(message);
        this.reason = reason;
    }

    public static VolumeRefused unknown(VolumeName name) {
        return new VolumeRefused(
                Reason.UNKNOWN, "there is no volume named " + name + "; `lockstep volumes` lists all volumes");
    }

    public Reason reason() {
        return reason;
    }
}

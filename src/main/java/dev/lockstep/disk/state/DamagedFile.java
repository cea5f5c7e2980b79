package dev.lockstep.disk.state;

import dev.lockstep.base.model.LostStore;
import java.nio.file.Path;

/// Thrown if a small file in the state directory has a wrong checksum.
public final class DamagedFile extends LostStore {
    public DamagedFile(Path file, String wayOut) {
        super("the file " + file + " is damaged: " + wayOut);
    }
}

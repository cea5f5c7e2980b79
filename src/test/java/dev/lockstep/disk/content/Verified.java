package dev.lockstep.disk.content;

import dev.lockstep.base.model.Content;
import dev.lockstep.disk.content.read.OpenContent;
import java.io.IOException;

/// Verifies the file data in a `ContentStore`, for use in test assertions.
public final class Verified {
    private Verified() {}

    /// Returns whether the store has an undamaged copy of the content. Reads the whole content.
    public static boolean isWhole(ContentStore store, Content.File content) throws IOException {
        try (OpenContent open = store.open(content.digest(), ContentCheck.ALL_BYTES)) {
            return open != null;
        }
    }
}

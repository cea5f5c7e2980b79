package dev.lockstep.disk.content;

import dev.lockstep.base.model.Content;
import dev.lockstep.disk.content.read.OpenContent;
import java.io.IOException;

/// For assertions about a store.
public final class Verified {
    private Verified() {}

    /// Whether the store has the content undamaged. Reads all of it.
    public static boolean isWhole(ContentStore store, Content.File content) throws IOException {
        try (OpenContent open = store.open(content.digest(), ContentCheck.ALL_BYTES)) {
            return open != null;
        }
    }
}

package dev.lockstep.cluster.members;

import dev.lockstep.cluster.consensus.NodeKey;
import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Generates real node keys for the tests of other packages.
public final class GeneratedKeys {
    private GeneratedKeys() {}

    /// @param home the directory in which the key files are stored
    public static List<NodeKey> in(Path home, int count) throws IOException {
        List<NodeKey> keys = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            keys.add(KeyFile.readOrMake(new DurableFiles(), Files.createDirectories(home.resolve("key" + i))));
        }
        return keys;
    }
}

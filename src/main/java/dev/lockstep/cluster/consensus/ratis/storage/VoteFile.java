package dev.lockstep.cluster.consensus.ratis.storage;

import dev.lockstep.base.model.LostStore;
import dev.lockstep.disk.state.DurableFiles;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.apache.ratis.server.RaftServer;

/// The file in which Ratis stores the current term and vote. The file has no checksum, and if the file is
/// missing, Ratis assumes that the node is new. A node that has forgotten its vote could vote twice in one term,
/// so this class refuses a missing file or an unexpected format.
public final class VoteFile {
    private static final Pattern TERM = Pattern.compile("term=\\d{1,18}");
    private static final Pattern VOTE = Pattern.compile("votedFor=([a-z0-9][a-z0-9._-]*@[0-9a-f]{16}([0-9a-f]{16})?)?");
    private static final int LINES = 2;

    private final Path directory;

    /// @param directory the storage directory of one Raft group
    public VoteFile(Path directory) {
        this.directory = directory;
    }

    /// Makes the vote file durable. Ratis renames the file into place, but the rename is durable only after an
    /// fsync of the directory.
    public static void sync(RaftServer.Division division) throws IOException {
        File current = division.getRaftStorage().getStorageDir().getCurrentDir();
        new DurableFiles().sync(current.toPath());
    }

    /// @throws IOException with instructions for the administrator, if the file is missing or damaged
    public void requireWhole(String node) throws IOException {
        Path file = file();
        String remedy =
                ": this node can no longer vote safely; run this on a healthy server: lockstep members replace " + node;
        if (!Files.exists(file)) {
            if (!DurableFiles.list(directory.resolve("current"), "log_").isEmpty()) {
                throw new LostStore("the file " + file + " is missing" + remedy);
            }
            return;
        }
        List<String> lines = lines(file);
        boolean isWhole = lines.size() == LINES
                && lines.stream().anyMatch(line -> TERM.matcher(line).matches())
                && lines.stream().anyMatch(line -> VOTE.matcher(line).matches());
        if (!isWhole) {
            throw new LostStore("the file " + file + " is damaged" + remedy);
        }
    }

    /// Returns the newest term that this node knows, or 0 if the file does not exist. The file must be intact.
    public long term() throws IOException {
        Path file = file();
        return Files.exists(file)
                ? lines(file).stream()
                        .filter(line -> TERM.matcher(line).matches())
                        .mapToLong(line -> Long.parseLong(line.substring(line.indexOf('=') + 1)))
                        .findFirst()
                        .orElse(0)
                : 0;
    }

    private Path file() {
        return directory.resolve("current").resolve("raft-meta");
    }

    private static List<String> lines(Path file) throws IOException {
        return new String(Files.readAllBytes(file), StandardCharsets.UTF_8)
                .lines()
                .filter(line -> !line.startsWith("#"))
                .toList();
    }
}

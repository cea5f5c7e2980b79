package dev.lockstep.disk.state;

import dev.lockstep.base.model.Bytes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;

/// Reads and writes small text files in the state directory. The first line of such a file is a checksum of the
/// rest.
public final class CheckedFile {
    private CheckedFile() {}

    /// Writes the file with its checksum, and makes it durable.
    public static void write(DurableFiles files, Path state, String name, String text) throws IOException {
        files.write(state.resolve(name), Bytes.utf8(checksum(text) + "\n" + text));
    }

    /// @return the text without the checksum, or empty if the file does not exist
    /// @throws DamagedFile if the checksum is wrong
    public static Optional<String> read(Path state, String name) throws IOException {
        try {
            String whole = new String(Files.readAllBytes(state.resolve(name)), StandardCharsets.UTF_8);
            int end = whole.indexOf('\n');
            if (end < 0 || !whole.substring(0, end).equals(checksum(whole.substring(end + 1)))) {
                throw new DamagedFile(
                        state.resolve(name),
                        "this node's state is unusable. Run this on a healthy server: lockstep members replace NODE");
            }
            return Optional.of(whole.substring(end + 1));
        } catch (NoSuchFileException absent) {
            return Optional.empty();
        }
    }

    private static String checksum(String text) {
        CRC32C crc = new CRC32C();
        crc.update(Bytes.utf8(text).unsafeArray());
        return Long.toHexString(crc.getValue());
    }
}

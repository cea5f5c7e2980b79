package dev.lockstep.interfaces.cli.mirror;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.cli.text.ShellWord;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/// The permissions of the copy's own directory. A directory that the mirror creates is private until it gets the mode
/// of the server's directory. After that, and for an existing directory, the administrator decides.
///
/// A file in the private directory holds the server's last known mode, so that each start can compare the two.
final class CopyMode {
    static final String FILE = "mirror-mode";

    private static final String CREATED = "created";
    private static final int OWNER = 0700;
    private static final int OTHERS = 0077;

    private final Path copy;
    private final Path file;

    CopyMode(Path copy, Path file) {
        this.copy = copy;
        this.file = file;
    }

    void noteCreated() throws IOException {
        new DurableFiles().write(file, Bytes.utf8(CREATED));
    }

    /// Repeats the comparison with the last known mode, and returns false if there is none.
    boolean recall() throws IOException {
        boolean isKnown = stored().matches("[0-7]{1,4}");
        if (isKnown) {
            follow(Integer.parseInt(stored(), 8));
        }
        return isKnown;
    }

    void follow(int serverMode) throws IOException {
        String octal = Integer.toOctalString(serverMode);
        try {
            if (stored().equals(CREATED)) {
                Files.setAttribute(copy, "unix:mode", serverMode | OWNER);
            }
            if (!stored().equals(octal)) {
                new DurableFiles().write(file, Bytes.utf8(octal));
            }
        } catch (IOException refused) {
            // FAT has no modes, and a full disk must not prevent the deletions that would free it.
            LogFormat.tell("warning: the mode of the directory cannot be stored: " + refused.getMessage());
        }
        int own = (int) Files.getAttribute(copy, "unix:mode") & (OWNER | OTHERS);
        if ((own & ~serverMode & OTHERS) != 0) {
            LogFormat.tell("warning: " + copy + " has mode " + Integer.toOctalString(own) + ", which is more open than "
                    + octal + " on the server; run: chmod " + octal + " " + ShellWord.of(copy.toString()));
        }
    }

    private String stored() throws IOException {
        return Files.exists(file) ? Files.readString(file, StandardCharsets.ISO_8859_1) : "";
    }
}

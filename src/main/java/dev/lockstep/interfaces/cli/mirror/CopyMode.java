package dev.lockstep.interfaces.cli.mirror;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.disk.folder.metadata.PlainMode;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.interfaces.mirror.MirrorSource;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The permissions of the copy's own directory. They are those that both the server and the administrator allow.
/// The directory is narrowed before any file arrives, and is widened only when the copy is up to date. Not
/// thread-safe.
///
/// A file in the private directory holds two modes: the administrator's, and the one that the mirror has set. If
/// the directory has any other mode, the administrator has chosen that one. A directory that the mirror has
/// created has no such limit, and is private until its first update.
final class CopyMode {
    static final String FILE = "mirror-mode";

    private static final String CREATED = "created";
    private static final int OWNER = 0700;
    private static final int SPECIAL = 07000;
    private static final int READ_FOR_NON_OWNERS = 0055;

    private final Path copy;
    private final Path file;
    private final Consumer<String> tell;
    private String note;
    private boolean hasWarned;
    private @Nullable PlainMode widest;

    CopyMode(Path copy, Path file, Consumer<String> tell) throws IOException {
        this.copy = copy;
        this.file = file;
        this.tell = tell;
        this.note = Files.exists(file) ? Files.readString(file, StandardCharsets.ISO_8859_1) : "";
    }

    void noteCreated() throws IOException {
        note = CREATED;
        new DurableFiles().write(file, Bytes.utf8(note));
    }

    boolean isNew() {
        return note.equals(CREATED);
    }

    /// Removes the permissions that the server's directory does not give.
    ///
    /// @param coversParents false if the directories above it are unknown, as with a server of version 1.2. Such
    ///     a mode never widens an existing copy
    /// @throws MirrorSource.Unsuitable if others can still read the directory, for example because it is not the
    ///     mirror's own
    void narrow(PlainMode original, boolean coversParents) throws IOException {
        widest = coversParents || isNew() ? original : null;
        int before = mode();
        int allowed = allowed(original);
        if ((before & ~allowed) == 0) {
            return;
        }
        set(before & allowed);
        if ((mode() & ~allowed & READ_FOR_NON_OWNERS) != 0) {
            throw new MirrorSource.Unsuitable(copy + " is more open than the original, and its mode cannot be changed"
                    + " to " + octal(before & allowed)
                    + "; change the mode, or give the directory to the mirror's user");
        }
        if (mode() != before) {
            tell.accept(copy + " had mode " + octal(before) + ", which is more open than the original; it now has mode "
                    + octal(mode()));
        } else if (!hasWarned) {
            hasWarned = true;
            tell.accept("warning: other users can add files to " + copy + ", and its mode cannot be changed");
        }
    }

    /// Adds the permissions that the server's directory has gained. Call this when the copy is up to date.
    void widen() throws IOException {
        if (widest != null) {
            int wanted = chosen() & allowed(widest);
            widest = null;
            if (wanted != mode() || isNew()) {
                set(wanted);
            }
        }
    }

    private int allowed(PlainMode original) throws IOException {
        String group =
                Files.readAttributes(copy, PosixFileAttributes.class).group().getName();
        return original.onCopyOfGroup(group) | OWNER;
    }

    /// Returns the widest mode that the administrator accepts.
    private int chosen() throws IOException {
        int mode = mode();
        if (note.matches("[0-7]{1,3} " + octal(mode))) {
            return Integer.parseInt(note.substring(0, note.indexOf(' ')), 8);
        }
        return isNew() ? Attributes.MODE_MASK : mode;
    }

    private void set(int mode) throws IOException {
        String next = octal(chosen()) + " " + octal(mode);
        try {
            Files.setAttribute(copy, "unix:mode", ((int) Files.getAttribute(copy, "unix:mode") & SPECIAL) | mode);
            if (!next.equals(note)) {
                note = next;
                new DurableFiles().write(file, Bytes.utf8(next));
            }
        } catch (IOException refused) {
            // FAT has no modes, and a full disk must not prevent the deletions that would free it. Without the note,
            // the present mode counts as the administrator's, which gives nobody more access.
            note = next;
        }
    }

    private int mode() throws IOException {
        return (int) Files.getAttribute(copy, "unix:mode") & Attributes.MODE_MASK;
    }

    private static String octal(int mode) {
        return Integer.toOctalString(mode);
    }
}

package dev.lockstep.interfaces.mirror;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.RenameMode;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/// Keeps `.lockstep` in a copy out of reach of a web server. Modes cannot do that if the server runs as the
/// mirror's user or as root, and the state cannot leave a copy that is a mount point or has a read-only parent.
///
/// Everything with content is therefore below a name that cannot be guessed, and an empty index page takes the place
/// of each listing that would reveal such a name:
///
///     .lockstep/index.html
///     .lockstep/.state-RANDOM/
///     .lockstep/kept/index.html
///     .lockstep/kept/TIME-RANDOM/
public final class HiddenState {
    /// The names that this class adds to `.lockstep`, as ignore rules.
    public static final String OWN_NAMES = "index.html\n.state-*";

    private static final Name INDEX_PAGE = Name.of("index.html");
    private static final String STATE = ".state";
    private static final int RANDOM_BYTES = 16;
    private static final String RANDOM_END = "-[0-9a-f]{" + 2 * RANDOM_BYTES + "}";

    private final FolderRoot top;
    private final RandomGenerator random;

    /// @param top the directory `.lockstep`
    /// @param random a generator whose output cannot be predicted
    public HiddenState(FolderRoot top, RandomGenerator random) {
        this.top = top;
        this.random = random;
    }

    /// Returns the name of the private directory in `.lockstep`, if it has one.
    public static Optional<Name> findIn(FolderRoot top) throws IOException {
        return MirrorDisk.names(top, RelativePath.ROOT).stream()
                .filter(name -> name.toString().startsWith(STATE) && isUnguessable(name))
                .findFirst();
    }

    /// Creates the private directory unless it exists, and returns its name. What version 1.2 has stored directly in
    /// `.lockstep` is moved there. After a crash, the next call moves the rest.
    public Name prepare() throws IOException {
        coverListing(RelativePath.ROOT);
        Name state = findIn(top).orElseGet(() -> unguessable(STATE));
        RelativePath directory = RelativePath.ROOT.child(state);
        MirrorDisk.createPrivate(top, directory);
        for (Name name : MirrorDisk.names(top, RelativePath.ROOT)) {
            if (!List.of(state, INDEX_PAGE, ReplacedFiles.KEPT.name()).contains(name)) {
                top.rename(RelativePath.ROOT.child(name), top, directory.child(name), RenameMode.REPLACE);
            }
        }
        if (top.stat(ReplacedFiles.KEPT) != null) {
            hideKeptFiles();
        }
        MirrorDisk.sync(top, List.of(directory, RelativePath.ROOT));
        return state;
    }

    private void hideKeptFiles() throws IOException {
        coverListing(ReplacedFiles.KEPT);
        for (Name name : MirrorDisk.names(top, ReplacedFiles.KEPT)) {
            if (name.toString().matches("\\d{4}-[-.T\\d]+") && !isUnguessable(name)) {
                top.rename(ReplacedFiles.KEPT.child(name), top, newKeptDirectory(name.toString()), RenameMode.REPLACE);
            }
        }
    }

    public FolderRoot top() {
        return top;
    }

    /// Returns an unused path for the local changes of one update.
    RelativePath newKeptDirectory(String time) throws IOException {
        // The administrator may have emptied or deleted the directory since the start.
        MirrorDisk.createPrivate(top, ReplacedFiles.KEPT);
        coverListing(ReplacedFiles.KEPT);
        return ReplacedFiles.KEPT.child(unguessable(time));
    }

    private void coverListing(RelativePath directory) throws IOException {
        if (top.stat(directory.child(INDEX_PAGE)) == null) {
            top.createExclusive(directory.child(INDEX_PAGE), 0600).close();
        }
    }

    private Name unguessable(String beginning) {
        byte[] bytes = new byte[RANDOM_BYTES];
        random.nextBytes(bytes);
        return Name.of(beginning + "-" + HexFormat.of().formatHex(bytes));
    }

    private static boolean isUnguessable(Name name) {
        return name.toString().matches(".*" + RANDOM_END);
    }
}

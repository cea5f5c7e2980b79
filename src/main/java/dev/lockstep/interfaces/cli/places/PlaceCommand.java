package dev.lockstep.interfaces.cli.places;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Escaped;
import dev.lockstep.base.model.Precedence;
import dev.lockstep.cluster.members.FolderMarker;
import dev.lockstep.disk.state.Places;
import dev.lockstep.interfaces.cli.client.ApiCommand;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.cli.client.Candidate;
import dev.lockstep.interfaces.cli.config.ConfigFile;
import dev.lockstep.interfaces.cli.config.Folders;
import dev.lockstep.interfaces.cli.config.InstalledService;
import dev.lockstep.interfaces.cli.config.SettingsTable;
import dev.lockstep.interfaces.cli.health.PlaceOffers;
import dev.lockstep.interfaces.cli.hooks.Hook;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.node.checks.DiskPermissions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Bind-mounts a directory into the folder, or unmounts it. The node does not replicate a new mount on its own,
/// because the mount looks like an unknown disk. This command copies the cluster's files into the directory, and
/// then tells the node to start replicating the mount.
@Command(
        name = "place",
        description = "Replicate a directory that is outside the folder, without moving it. The directory is"
                + " bind-mounted into the folder, and the mount persists across reboots. Run the same command on the"
                + " other servers. If the directory stops being replicated, run the command again. Without DIRECTORY,"
                + " list the added directories, including those that only other servers have added.")
public final class PlaceCommand extends ApiCommand {
    private static final int NAMED_MAX = 3;

    @Parameters(
            paramLabel = "DIRECTORY",
            arity = "0..1",
            description = "The directory to add, such as /etc/nginx/sites.")
    private @Nullable Path directory;

    @Option(
            names = "--as",
            paramLabel = "NAME",
            description = "Name under which the directory appears in the folder (default: the directory's own name).")
    private @Nullable String name;

    @Option(
            names = "--theirs",
            description = "Prefer the cluster's files. Local files that differ, or that exist only on this"
                    + " server, are moved to DIRECTORY.before-lockstep.")
    private boolean isTheirs;

    @Option(
            names = "--ours",
            description = "Prefer this directory's files. Local files that differ from the cluster's files"
                    + " become the newest version, and files that exist only on this server are replicated.")
    private boolean isOurs;

    @Option(
            names = "--open",
            description = "Continue even if adding the directory makes some files readable by more users.")
    private boolean isOpen;

    @Option(
            names = "--remove",
            description = "Stop replicating the directory on this server. Both the directory and the folder keep"
                    + " the files. This also works while the node is stopped.")
    private boolean isRemoved;

    @Option(
            names = "--yes",
            description =
                    "If the directory lacks some of the cluster's files, delete those files on all servers without asking.")
    private boolean isAgreed;

    private final Places places = Places.ofMachine();

    @Override
    protected int execute() throws IOException, InterruptedException {
        Path given = directory;
        if (given == null && !isRemoved) {
            places.all().forEach(one -> System.out.println(one.directory() + " is " + one.point()));
            tellOffers();
            return ExitCode.OK;
        }
        if (given == null || (isOurs && isTheirs)) {
            throw new IllegalArgumentException(
                    given == null
                            ? "--remove needs a directory; `lockstep place` lists the added directories"
                            : "--ours and --theirs cannot be combined: choose one");
        }
        if (!InstalledService.isRoot()) {
            throw new IOException("only root can mount directories; run: sudo lockstep place " + given);
        }
        Path real = Folders.real(given);

        try (DiskPermissions rights = new DiskPermissions()) {
            if (isRemoved) {
                remove(real, rights);
            } else {
                PlaceNode node = new PlaceNode(api.connect(), isAgreed);
                add(mount(real, node.folder()), node, rights);
            }
        }
        return ExitCode.OK;
    }

    /// Prints the directories that were added with `lockstep place` on other servers but not on this server. The
    /// list goes to standard error, so that scripts that read standard output see only this server's directories.
    /// An unreachable node is not an error.
    private void tellOffers() throws InterruptedException {
        for (ApiOptions folder : api.ofAllFolders()) {
            try {
                PlaceOffers.of(folder.connect()).tell();
            } catch (IOException | IllegalArgumentException unknown) {
                LogFormat.tell("could not list the directories that other servers have added: " + unknown.getMessage());
            }
        }
    }

    private Places.Mount mount(Path real, Path folder) throws IOException {
        if (real.startsWith(folder)
                || folder.startsWith(real)
                || Folders.containing(real.resolveSibling(""), api.first()).isPresent()) {
            throw new IOException(real + " is already inside a replicated folder, or contains " + folder
                    + ": choose another directory");
        }
        requireNothingPrivate(real);
        Optional<Places.Mount> known = known(real);
        Path point = name == null && known.isPresent()
                ? known.get().point()
                : folder.resolve(Objects.requireNonNullElse(name, String.valueOf(real.getFileName())))
                        .normalize();
        if (!folder.equals(point.getParent()) || point.endsWith(FolderMarker.NAME)) {
            throw new IOException("--as must be a single name directly inside " + folder + ", such as nginx");
        }
        Places.Mount wanted = new Places.Mount(real, point);
        for (Places.Mount other : places.all()) {
            if (!other.equals(wanted)
                    && (other.point().equals(point) || other.directory().startsWith(real))) {
                throw new IOException(other.directory() + " is already replicated as " + other.point()
                        + ": choose another directory, or another name with --as");
            }
        }
        for (Path one : List.of(real, point)) {
            if (Files.exists(one, LinkOption.NOFOLLOW_LINKS) && !Files.isDirectory(one, LinkOption.NOFOLLOW_LINKS)) {
                throw new IOException(one + " is not a directory: choose another directory, or another name with --as");
            }
        }
        if (!Files.exists(real) && !Files.exists(point)) {
            throw new IOException(
                    real + " does not exist: correct the path, or create the directory: mkdir -p " + real);
        }
        return wanted;
    }

    /// Refuses a directory that overlaps Lockstep's configuration, state or hooks file. Keys and settings must
    /// not be shared between servers, and hooks run as root.
    private void requireNothingPrivate(Path real) throws IOException {
        List<Path> own = new ArrayList<>(List.of(Hook.FILE, api.configuration()));
        for (ConfigFile file : Folders.all(Candidate.usualConfiguration())) {
            own.add(file.path());
            Stream.ofNullable(file.get(SettingsTable.STATE)).map(Path::of).forEach(own::add);
        }
        for (Path one : own.stream().map(Folders::real).toList()) {
            if (one.startsWith(real) || real.startsWith(one)) {
                throw new IOException(
                        one
                                + " is private to this server and must not be replicated. Choose a directory that does not contain that path and is not inside it");
            }
        }
    }

    private Optional<Places.Mount> known(Path real) {
        return places.all().stream().filter(one -> one.directory().equals(real)).findFirst();
    }

    private void add(Places.Mount mount, PlaceNode node, DiskPermissions rights)
            throws IOException, InterruptedException {
        Path real = mount.directory();
        // A node that has just joined may not have written the cluster's directory yet.
        node.settle();
        boolean wasMounted = isSame(real, mount.point());
        try (SecondMount bare = SecondMount.of(mount.folder())) {
            Path hidden = hidden(mount, bare);
            // The user may have replaced the directory with a new directory at the same path. The bind mount
            // then still shows the old directory, which has the cluster's current files.
            boolean hasFormer = !wasMounted && known(real).isPresent() && isCovered(mount, hidden);
            Path theirs = hasFormer ? mount.point() : hidden;
            // Ignore --theirs when resuming an interrupted run. That run may already have moved some of the
            // cluster's files into the local directory. With --theirs, these files would be mistaken for
            // local files and moved to the backup directory.
            Precedence precedence =
                    isOurs ? Precedence.OURS : isTheirs && !wasMounted ? Precedence.THEIRS : Precedence.LOG;
            TreeMerge merge = new TreeMerge(mount.point(), real, aside(real), rights);
            if (!wasMounted) {
                boolean isReplaced = precedence == Precedence.THEIRS && hasEntries(theirs);
                if (known(real).isPresent() || isCovered(mount, hidden)) {
                    node.requireComplete(mount, isReplaced ? List.of(theirs) : List.of(real, theirs, hidden));
                }
                requireAllowed(merge);
                decideLocalFiles(mount, node, merge);
                prepare(merge);
                if (hasFormer) {
                    takeFormer(mount, hidden, precedence, node, rights);
                }
                InstalledService.run(
                        "mount", "--bind", real.toString(), mount.point().toString());
            } else if (node.isHalted()) {
                // After a reboot, a replaced directory is already mounted, but the node has not accepted it.
                node.requireComplete(mount, List.of(real, hidden));
                decideLocalFiles(mount, node, merge);
            }
            places.add(mount);
            takeHidden(new TreeMerge(hidden, real, aside(real), rights), hasFormer ? Precedence.OURS : precedence);
        }
        node.accept(mount);
        System.out.println(real + " is replicated as " + mount.point());
        if (Files.exists(aside(real))) {
            System.out.println("The files that were replaced or removed are saved in " + aside(real));
        }
    }

    private static Path aside(Path real) {
        return real.resolveSibling(real.getFileName() + ".before-lockstep");
    }

    /// Returns a path to the directory underneath the mount point. The mount normally hides that directory.
    private static Path hidden(Places.Mount mount, SecondMount bare) {
        return bare.path().resolve(mount.folder().relativize(mount.point()));
    }

    private static boolean isCovered(Places.Mount mount, Path hidden) throws IOException {
        return Files.exists(hidden) && !isSame(hidden, mount.point());
    }

    private static boolean isSame(Path one, Path other) throws IOException {
        return Files.exists(one) && Files.exists(other) && Files.isSameFile(one, other);
    }

    /// Unmounts everything at the mount point. A loop is needed, because older Lockstep versions could stack
    /// several mounts on one mount point.
    private static void uncover(Places.Mount mount, Path hidden) throws IOException, InterruptedException {
        while (isCovered(mount, hidden)) {
            InstalledService.run("umount", "--lazy", mount.point().toString());
        }
    }

    /// Handles a mounted directory that the user has replaced with a new directory. Unmounts the old directory,
    /// and then copies its files into the new directory. The unmount comes first, because the node keeps writing
    /// to the old directory while it is mounted.
    private static void takeFormer(
            Places.Mount mount, Path hidden, Precedence precedence, PlaceNode node, DiskPermissions rights)
            throws IOException, InterruptedException {
        if (isDeleted(mount.point())) {
            uncover(mount, hidden);
            return;
        }
        try (SecondMount former = SecondMount.of(mount.point())) {
            uncover(mount, hidden);
            node.settle();
            if (hasEntries(former.path())) {
                new TreeMerge(former.path(), mount.directory(), aside(mount.directory()), rights).run(precedence);
                InstalledService.run("sync", "--file-system", mount.directory().toString());
            }
        }
    }

    /// Returns whether the mounted directory was deleted. A deleted directory remains mounted, but cannot be
    /// bind-mounted again.
    private static boolean isDeleted(Path point) throws IOException {
        return Files.getAttribute(point, "unix:nlink").equals(0);
    }

    private static boolean hasEntries(Path directory) throws IOException {
        return Files.exists(directory) && !isEmpty(directory);
    }

    /// Checks that the merge is allowed, before anything is changed.
    private void requireAllowed(TreeMerge merge) throws IOException {
        boolean hasOurs = Files.exists(merge.ours());
        boolean hasTheirs = Files.exists(merge.theirs());
        if (hasOurs && hasTheirs) {
            requireDecided(merge);
        }
        if (!isOpen) {
            requireNothingOpened(merge, hasOurs, hasTheirs);
        }
    }

    /// Decides whether the files that exist only on this server are added to a directory that the cluster has.
    private void decideLocalFiles(Places.Mount mount, PlaceNode node, TreeMerge merge)
            throws IOException, InterruptedException {
        if (isTheirs) {
            merge.setAside(node.onlyHere(mount));
        } else if (!isOurs) {
            node.requireWanted(mount);
        }
    }

    /// Makes sure that both the local directory and the mount point exist. If one of them has to be created, it
    /// gets the owner and permissions of the other.
    private void prepare(TreeMerge merge) throws IOException {
        boolean hasOurs = Files.exists(merge.ours());
        boolean hasTheirs = Files.exists(merge.theirs());
        Files.createDirectories(merge.ours());
        if (!hasTheirs) {
            // Copy the directory with its attributes, so that other servers get the right mode and owner
            // immediately.
            Files.copy(merge.ours(), merge.theirs(), StandardCopyOption.COPY_ATTRIBUTES);
            merge.takeAttributes(merge.ours(), merge.theirs());
        } else if (!hasOurs || (!isOurs && isEmpty(merge.theirs()))) {
            merge.takeAttributes(merge.theirs(), merge.ours());
        }
    }

    private void requireDecided(TreeMerge merge) throws IOException {
        List<Path> different = isOurs || isTheirs ? List.of() : merge.different();
        if (!different.isEmpty()) {
            throw new IOException(merge.ours() + " and " + merge.theirs() + " differ in " + different.size()
                    + " of their files, such as " + some(different) + ". Add --theirs to keep the cluster's files, or"
                    + " --ours to keep the local files");
        }
    }

    private static List<String> some(List<Path> names) {
        return names.stream()
                .limit(NAMED_MAX)
                .map(name -> Escaped.of(Bytes.utf8(name.toString())))
                .toList();
    }

    /// Refuses a merge that would let more users read the files. This can happen for two reasons. First, the bind
    /// mount makes the files reachable through other parent directories. Second, the copy that wins the merge may
    /// have looser permissions than the copy that it replaces.
    private void requireNothingOpened(TreeMerge merge, boolean hasOurs, boolean hasTheirs) throws IOException {
        Path winner = hasOurs && (isOurs || !hasTheirs) ? merge.ours() : merge.theirs();
        if (hasOurs) {
            requireNoBarrier(merge.ours(), merge.theirs(), winner, merge.rights());
        }
        // An empty directory counts too, because it receives files later. The mount point of a known place is
        // empty while its mount is missing, and was checked when the place was added.
        if (hasTheirs && (!isEmpty(merge.theirs()) || known(merge.ours()).isEmpty())) {
            requireNoBarrier(merge.theirs(), merge.ours(), winner, merge.rights());
        }
        List<Path> opened = hasOurs && hasTheirs
                ? merge.opened(isOurs ? Precedence.OURS : isTheirs ? Precedence.THEIRS : Precedence.LOG)
                : List.of();
        if (!opened.isEmpty()) {
            Path restricted = isOurs ? merge.theirs() : merge.ours();
            throw new IOException("the permissions of " + winner
                    + " would let more users read the private files in "
                    + some(opened.stream().map(restricted::resolve).toList())
                    + ". Give the local files and the cluster's files the same permissions, or add --open to allow the"
                    + " wider access");
        }
    }

    /// Refuses the merge if only a parent directory of `from` keeps other users away from the files. After the
    /// bind mount, these users could reach the same files through `to`.
    ///
    /// @param winner the directory whose permissions both paths will have
    private static void requireNoBarrier(Path from, Path to, Path winner, DiskPermissions rights) throws IOException {
        for (Path above = from.getParent(); above != null && !to.startsWith(above); above = above.getParent()) {
            if (rights.isBarrier(above, winner)) {
                throw new IOException("the permissions of " + above + " deny some users access to " + from
                        + ". After adding the directory, these users could read its files in " + to
                        + ". Restrict the permissions of " + winner + " (for example with chmod 700), or add --open to"
                        + " allow the wider access");
            }
        }
    }

    private static boolean isEmpty(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.findAny().isEmpty();
        }
    }

    private static void takeHidden(TreeMerge merge, Precedence precedence) throws IOException, InterruptedException {
        if (isEmpty(merge.theirs())) {
            return;
        }
        merge.run(precedence);
        InstalledService.run("sync", "--file-system", merge.ours().toString());
        InstalledService.run("find", merge.theirs().toString(), "-xdev", "-mindepth", "1", "-delete");
    }

    private void remove(Path real, DiskPermissions rights) throws IOException, InterruptedException {
        Places.Mount mount = known(real)
                .orElseThrow(() -> new IOException(real + " was not added with `lockstep place`; run"
                        + " `lockstep place` to list the added directories"));
        if (Files.notExists(mount.folder())) {
            places.remove(mount);
            System.out.println(real + " is no longer replicated");
            return;
        }
        PlaceNode node = nodeOf(mount);
        try (SecondMount bare = SecondMount.of(mount.folder())) {
            Path hidden = hidden(mount, bare);
            // If the user has replaced the directory with a new directory, the cluster's files are still in
            // the old directory. The old directory is reachable through the mount point.
            Path files = isCovered(mount, hidden) ? mount.point() : real;
            if (node != null) {
                node.requireComplete(mount, List.of(files, hidden));
            }
            if (Files.exists(files) && !isDeleted(files)) {
                try (SecondMount kept = SecondMount.of(files)) {
                    uncover(mount, hidden);
                    Files.createDirectories(mount.point());
                    // Prefer the original path to the temporary bind mount. The bind mount is not recursive, so
                    // it does not show disks that are mounted below the directory.
                    Path from = isSame(kept.path(), real) ? real : kept.path();
                    new TreeMerge(from, mount.point(), aside(real), rights).run(Precedence.LOG);
                }
            }
            uncover(mount, hidden);
        }
        InstalledService.run("sync", "--file-system", mount.folder().toString());
        if (node != null) {
            node.accept(mount);
        }
        places.remove(mount);
        System.out.println(real + " is no longer replicated; " + mount.point() + " contains a copy of the files"
                + (node == null ? "" : ", and that copy is still replicated"));
        if (node == null) {
            LogFormat.tell("the node of " + mount.folder()
                    + " does not respond. To replicate " + mount.point() + " again, start the node and run"
                    + " `lockstep resume --deletions`. Warning: if files are missing from " + mount.point()
                    + ", that command deletes them on all servers");
        }
    }

    /// @return the node of the folder that contains the mount; null if that node is not running or not configured
    private @Nullable PlaceNode nodeOf(Places.Mount mount) throws IOException, InterruptedException {
        PlaceNode node;
        try {
            node = new PlaceNode(api.connect(), isAgreed);
        } catch (IOException absent) {
            return null;
        }
        return isSame(node.folder(), mount.folder()) ? node : null;
    }
}

package dev.lockstep.interfaces.cli.places;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Escaped;
import dev.lockstep.base.model.Precedence;
import dev.lockstep.cluster.members.FolderMarker;
import dev.lockstep.disk.state.Places;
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
import dev.lockstep.interfaces.node.checks.DiskRights;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Mounts a directory into the folder, or unmounts it. The node takes the new mount for another disk and leaves it
/// alone, until this command has copied the files and says so.
@Command(
        name = "place",
        description =
                "Make a directory elsewhere on this server a part of the folder, where it is, also after reboots."
                        + " Type the same on the other servers, and again to mend a place that has come loose. Without DIRECTORY: list the places, and those that only other servers have.")
public final class PlaceCommand implements Callable<Integer> {
    private static final int NAMED_MAX = 3;

    @Mixin
    private ApiOptions api = new ApiOptions();

    @Parameters(paramLabel = "DIRECTORY", arity = "0..1", description = "Such as /etc/nginx/sites.")
    private @Nullable Path directory;

    @Option(names = "--as", paramLabel = "NAME", description = "Its name in the folder (default: its own).")
    private @Nullable String name;

    @Option(
            names = "--theirs",
            description = "The cluster's files win: those that differ or are only here are moved aside.")
    private boolean isTheirs;

    @Option(names = "--ours", description = "This directory's files win: those that differ become the newest version.")
    private boolean isOurs;

    @Option(names = "--open", description = "Go on although more users can read some of the files afterwards.")
    private boolean isOpen;

    @Option(
            names = "--remove",
            description =
                    "End this on this server, also while no node runs. The directory and the folder both keep the files.")
    private boolean isRemoved;

    @Option(
            names = "--yes",
            description = "Do not ask before deleting the cluster's files that this server has no copy of.")
    private boolean isAgreed;

    private final Places places = Places.ofMachine();

    @Override
    public Integer call() throws InterruptedException {
        Path given = directory;
        if (given == null && !isRemoved) {
            places.all().forEach(one -> System.out.println(one.directory() + " is " + one.point()));
            tellOffers();
            return ExitCode.OK;
        }
        if (given == null || (isOurs && isTheirs)) {
            LogFormat.tell(
                    given == null
                            ? "name the directory; `lockstep place` lists them"
                            : "only one side can win: choose --ours or --theirs");
            return ExitCode.WRONG_USAGE;
        }
        if (!InstalledService.isRoot()) {
            LogFormat.tell("only root can mount: sudo lockstep place " + given);
            return ExitCode.FAILED;
        }
        Path real = Folders.real(given);
        return ApiOptions.guarded(() -> {
            try (DiskRights rights = new DiskRights()) {
                if (isRemoved) {
                    remove(real, rights);
                } else {
                    PlaceNode node = new PlaceNode(api.connect(), isAgreed);
                    add(mount(real, node.folder()), node, rights);
                }
            }
            return ExitCode.OK;
        });
    }

    /// On standard error, so that scripts read this server's places alone. Those are listed without a node, too.
    private void tellOffers() throws InterruptedException {
        for (ApiOptions folder : api.ofAllFolders()) {
            try {
                PlaceOffers.of(folder.connect()).tell();
            } catch (IOException | IllegalArgumentException unknown) {
                LogFormat.tell("the places of other servers are not known: " + unknown.getMessage());
            }
        }
    }

    private Places.Mount mount(Path real, Path folder) throws IOException {
        if (real.startsWith(folder)
                || folder.startsWith(real)
                || Folders.containing(real.resolveSibling(""), api.first()).isPresent()) {
            throw new IOException(real + " is in a folder already, or contains " + folder + ": name another directory");
        }
        requireNothingPrivate(real);
        Optional<Places.Mount> known = known(real);
        Path point = name == null && known.isPresent()
                ? known.get().point()
                : folder.resolve(Objects.requireNonNullElse(name, String.valueOf(real.getFileName())))
                        .normalize();
        if (!folder.equals(point.getParent()) || point.endsWith(FolderMarker.NAME)) {
            throw new IOException("--as takes one name in " + folder + ", such as nginx");
        }
        Places.Mount wanted = new Places.Mount(real, point);
        for (Places.Mount other : places.all()) {
            if (!other.equals(wanted)
                    && (other.point().equals(point) || other.directory().startsWith(real))) {
                throw new IOException(other.directory() + " is " + other.point()
                        + " already: choose another directory, or another name with --as");
            }
        }
        for (Path one : List.of(real, point)) {
            if (Files.exists(one, LinkOption.NOFOLLOW_LINKS) && !Files.isDirectory(one, LinkOption.NOFOLLOW_LINKS)) {
                throw new IOException(one + " is no directory: choose another one, or another name with --as");
            }
        }
        if (!Files.exists(real) && !Files.exists(point)) {
            throw new IOException(real + " does not exist: correct the path, or make it: mkdir -p " + real);
        }
        return wanted;
    }

    /// Keys and settings are each server's own, and hooks run as root.
    private void requireNothingPrivate(Path real) throws IOException {
        List<Path> own = new ArrayList<>(List.of(Hook.FILE, api.configuration()));
        for (ConfigFile file : Folders.all(Candidate.usualConfiguration())) {
            own.add(file.path());
            Stream.ofNullable(file.get(SettingsTable.STATE)).map(Path::of).forEach(own::add);
        }
        for (Path one : own.stream().map(Folders::real).toList()) {
            if (one.startsWith(real) || real.startsWith(one)) {
                throw new IOException(one + " has to stay on this server: name a directory beside it");
            }
        }
    }

    private Optional<Places.Mount> known(Path real) {
        return places.all().stream().filter(one -> one.directory().equals(real)).findFirst();
    }

    private void add(Places.Mount mount, PlaceNode node, DiskRights rights) throws IOException, InterruptedException {
        Path real = mount.directory();
        boolean wasMounted = isSame(real, mount.point());
        try (SecondMount bare = SecondMount.of(mount.folder())) {
            Path hidden = hidden(mount, bare);
            // The node has kept the former directory up to date, wherever that is now.
            boolean hasFormer = !wasMounted && known(real).isPresent() && isCovered(mount, hidden);
            Path theirs = hasFormer ? mount.point() : hidden;
            // After an interruption some of them may be deleted already, and must not count as only here.
            Precedence precedence =
                    isOurs ? Precedence.OURS : isTheirs && !wasMounted ? Precedence.THEIRS : Precedence.LOG;
            if (!wasMounted) {
                boolean isReplaced = precedence == Precedence.THEIRS && hasEntries(theirs);
                if (known(real).isPresent() || isCovered(mount, hidden)) {
                    node.requireComplete(mount, isReplaced ? List.of(theirs) : List.of(real, theirs, hidden));
                }
                prepare(new TreeMerge(mount.point(), real, aside(real), rights));
                if (hasFormer) {
                    takeFormer(mount, hidden, precedence, node, rights);
                }
                InstalledService.run(
                        "mount", "--bind", real.toString(), mount.point().toString());
            }
            places.add(mount);
            takeHidden(new TreeMerge(hidden, real, aside(real), rights), hasFormer ? Precedence.OURS : precedence);
        }
        node.accept(mount);
        System.out.println(real + " is replicated as " + mount.point());
        if (Files.exists(aside(real))) {
            System.out.println("The files that have lost are in " + aside(real));
        }
    }

    private static Path aside(Path real) {
        return real.resolveSibling(real.getFileName() + ".before-lockstep");
    }

    /// The folder's own directory at the mount point.
    private static Path hidden(Places.Mount mount, SecondMount bare) {
        return bare.path().resolve(mount.folder().relativize(mount.point()));
    }

    private static boolean isCovered(Places.Mount mount, Path hidden) throws IOException {
        return Files.exists(hidden) && !isSame(hidden, mount.point());
    }

    private static boolean isSame(Path one, Path other) throws IOException {
        return Files.exists(one) && Files.exists(other) && Files.isSameFile(one, other);
    }

    /// Earlier builds mounted one directory over the other.
    private static void uncover(Places.Mount mount, Path hidden) throws IOException, InterruptedException {
        while (isCovered(mount, hidden)) {
            InstalledService.run("umount", "--lazy", mount.point().toString());
        }
    }

    /// Unmounts the former directory of a place, and copies its files to the new one. In this order, because the node
    /// places files in it for as long as it is mounted.
    private static void takeFormer(
            Places.Mount mount, Path hidden, Precedence precedence, PlaceNode node, DiskRights rights)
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

    /// A deleted directory stays mounted, but cannot be mounted a second time.
    private static boolean isDeleted(Path point) throws IOException {
        return Files.getAttribute(point, "unix:nlink").equals(0);
    }

    private static boolean hasEntries(Path directory) throws IOException {
        return Files.exists(directory) && !isEmpty(directory);
    }

    /// Refuses before it changes anything. Then makes the directory that one side lacks like the other one.
    private void prepare(TreeMerge merge) throws IOException {
        boolean hasOurs = Files.exists(merge.ours());
        boolean hasTheirs = Files.exists(merge.theirs());
        if (hasOurs && hasTheirs) {
            requireDecided(merge);
        }
        if (!isOpen) {
            requireNothingOpened(merge, hasOurs, hasTheirs);
        }
        Files.createDirectories(merge.ours());
        if (!hasTheirs) {
            // The other servers get its mode and owner at once.
            Files.copy(merge.ours(), merge.theirs(), StandardCopyOption.COPY_ATTRIBUTES);
            merge.takeAttributes(merge.ours(), merge.theirs());
        } else if (!hasOurs || (!isOurs && isEmpty(merge.theirs()))) {
            merge.takeAttributes(merge.theirs(), merge.ours());
        }
    }

    private void requireDecided(TreeMerge merge) throws IOException {
        List<Path> different = isOurs || isTheirs ? List.of() : merge.different();
        if (!different.isEmpty()) {
            throw new IOException(merge.ours() + " differs from " + merge.theirs() + " in " + different.size()
                    + " of its files, such as " + some(different)
                    + ": add --theirs if the cluster's are to win, or --ours");
        }
    }

    private static List<String> some(List<Path> names) {
        return names.stream()
                .limit(NAMED_MAX)
                .map(name -> Escaped.of(Bytes.utf8(name.toString())))
                .toList();
    }

    /// The files get a second path, with other directories above them, and the permissions of the side that wins.
    private void requireNothingOpened(TreeMerge merge, boolean hasOurs, boolean hasTheirs) throws IOException {
        Path winner = hasOurs && (isOurs || !hasTheirs) ? merge.ours() : merge.theirs();
        if (hasOurs) {
            requireNoBarrier(merge.ours(), merge.theirs(), winner, merge.rights());
        }
        if (hasTheirs && !isEmpty(merge.theirs())) {
            requireNoBarrier(merge.theirs(), merge.ours(), winner, merge.rights());
        }
        List<Path> opened = hasOurs && hasTheirs
                ? merge.opened(isOurs ? Precedence.OURS : isTheirs ? Precedence.THEIRS : Precedence.LOG)
                : List.of();
        if (!opened.isEmpty()) {
            Path closed = isOurs ? merge.theirs() : merge.ours();
            throw new IOException("the permissions of " + winner + " would open files that are closed in "
                    + some(opened.stream().map(closed::resolve).toList())
                    + ": give both sides the same permissions, or add --open");
        }
    }

    /// @param winner the directory whose permissions both paths get
    private static void requireNoBarrier(Path from, Path to, Path winner, DiskRights rights) throws IOException {
        for (Path above = from.getParent(); above != null && !to.startsWith(above); above = above.getParent()) {
            if (rights.isBarrier(above, winner)) {
                throw new IOException(above + " keeps users out of " + from + " who could read it as " + to + ": close "
                        + winner + " itself in the same way, such as by chmod 700, or add --open");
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

    private void remove(Path real, DiskRights rights) throws IOException, InterruptedException {
        Places.Mount mount =
                known(real).orElseThrow(() -> new IOException(real + " is no place; `lockstep place` lists them"));
        if (Files.notExists(mount.folder())) {
            places.remove(mount);
            System.out.println(real + " is no longer replicated");
            return;
        }
        PlaceNode node = nodeOf(mount);
        try (SecondMount bare = SecondMount.of(mount.folder())) {
            Path hidden = hidden(mount, bare);
            // If the place is loose, the mounted directory has the cluster's files, and the new one does not.
            Path files = isCovered(mount, hidden) ? mount.point() : real;
            if (node != null) {
                node.requireComplete(mount, List.of(files, hidden));
            }
            if (Files.exists(files) && !isDeleted(files)) {
                try (SecondMount kept = SecondMount.of(files)) {
                    uncover(mount, hidden);
                    Files.createDirectories(mount.point());
                    // The first path also shows the disks that are mounted below it.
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
        System.out.println(real + " is no longer replicated; " + mount.point() + " has a copy"
                + (node == null ? "" : ", which is"));
        if (node == null) {
            LogFormat.tell("no node of " + mount.folder() + " answers; if it runs again, it leaves " + mount.point()
                    + " alone until `lockstep resume --deletions`, which deletes the files that the copy lacks");
        }
    }

    /// @return null if the node of the place's folder does not run, or is not configured any more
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

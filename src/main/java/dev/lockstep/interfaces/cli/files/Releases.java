package dev.lockstep.interfaces.cli.files;

import dev.lockstep.base.model.naming.ReleasePaths;
import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The releases of a published directory. A symlink points to the current release. The releases are stored in a
/// directory next to the symlink, and each release is named after its creation time. The names sort in the order
/// of creation, even if the clocks of the servers differ.
final class Releases {
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH.mm.ss").withZone(ZoneOffset.UTC);
    private static final int NAME_LENGTH = "2026-12-22T10.00.00".length();

    private final Path link;
    private final InstantSource clock;

    Releases(Path link) {
        this(link, InstantSource.system());
    }

    /// @param files the number of files in the release, not counting directories
    record Made(Path release, long files) {}

    /// @param link the symlink to the current release
    /// @param clock the clock of this machine
    Releases(Path link, InstantSource clock) {
        this.link = link;
        this.clock = clock;
    }

    Path link() {
        return link;
    }

    boolean isDirectory() {
        return Files.isDirectory(link, LinkOption.NOFOLLOW_LINKS);
    }

    private Path directory() {
        return link.resolveSibling(link.getFileName() + ReleasePaths.SUFFIX);
    }

    /// Copies a directory into a new release. If copying fails, the partial copy is removed.
    Made copy(Path from) throws IOException, InterruptedException {
        if (!Files.isDirectory(from)) {
            throw new IOException(from + " is not a directory");
        }
        if (Files.isRegularFile(link, LinkOption.NOFOLLOW_LINKS)) {
            throw new IOException(
                    link + " is a regular file. Specify a symlink, a directory or a path that does not exist yet");
        }
        Files.createDirectories(directory());
        // `cp -a` would copy a symlink instead of the directory that it points to.
        Path source = from.toRealPath();
        if (directory().toRealPath().startsWith(source)) {
            throw new IOException(link + " is inside " + from + ": a release cannot contain itself");
        }
        Path release = free(next());
        try {
            // These options preserve times and permissions, and use reflinks if the file system supports them.
            run("cp", "-a", "--reflink=auto", "-T", "--", source.toString(), release.toString());
            return new Made(release, compare(source, release));
        } catch (IOException | InterruptedException failed) {
            DurableFiles.removeTree(release);
            throw failed;
        }
    }

    private static void run(String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).inheritIO().start();
        if (process.waitFor() != 0) {
            throw new IOException("the release could not be copied; nothing was published");
        }
    }

    /// Returns the timestamp that names the next release. This is normally the current time, but always at least
    /// one second after the latest release.
    private Instant next() throws IOException {
        Instant now = clock.instant().truncatedTo(ChronoUnit.SECONDS);
        Instant last = Instant.MIN;
        for (Path release : all()) {
            Instant time = time(release);
            last = time != null && time.isAfter(last) ? time : last;
        }
        return last.isBefore(now) ? now : last.plusSeconds(1);
    }

    /// Parses the time in the name of a release. Returns null if the name is not a time.
    private static @Nullable Instant time(Path release) {
        String name = String.valueOf(release.getFileName());
        try {
            return TIME.parse(name.substring(0, Math.min(NAME_LENGTH, name.length())), Instant::from);
        } catch (DateTimeException ofSomebody) {
            return null;
        }
    }

    private Path free(Instant time) throws IOException {
        String name = TIME.format(time);
        Path path = directory().resolve(name);
        for (int i = 2; Files.exists(path, LinkOption.NOFOLLOW_LINKS); i++) {
            path = directory().resolve(name + "." + i);
        }
        return path;
    }

    /// Compares the copy with the original directory, and returns the number of files.
    ///
    /// @throws IOException if a program changed the original while it was being copied
    private static long compare(Path from, Path copy) throws IOException {
        long[] files = {0};
        Files.walkFileTree(from, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes now) throws IOException {
                Path copied = copy.resolve(from.relativize(file));
                files[0]++;
                if (!Files.exists(copied, LinkOption.NOFOLLOW_LINKS) || isOther(now, copied)) {
                    throw new IOException(file + " changed while it was being copied; nothing was published");
                }
                return FileVisitResult.CONTINUE;
            }
        });
        return files[0];
    }

    private static boolean isOther(BasicFileAttributes now, Path copied) throws IOException {
        BasicFileAttributes copy = Files.readAttributes(copied, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
        return now.isRegularFile()
                && (now.size() != copy.size() || !now.lastModifiedTime().equals(copy.lastModifiedTime()));
    }

    /// Points the symlink to a release. If a real directory is at the path of the symlink, that directory is kept
    /// as an earlier release.
    void publish(Path release) throws IOException {
        Path next = directory().resolve(".next");
        Files.deleteIfExists(next);
        Files.createSymbolicLink(next, link.resolveSibling("").relativize(release));
        if (isDirectory()) {
            // Name the old directory so that it sorts before the new release, even if its modification time is
            // later.
            Instant changed = Files.getLastModifiedTime(link).toInstant();
            Instant published = time(release);
            Instant until = published != null && changed.isAfter(published) ? published : changed;
            Files.move(link, free(until.minusSeconds(1)));
        }
        Files.move(next, link, StandardCopyOption.ATOMIC_MOVE);
    }

    /// Returns the release before the current one.
    Path before() throws IOException {
        Path current = current();
        List<Path> all = all();
        int at = current == null ? -1 : all.indexOf(current);
        if (at < 1) {
            throw new IOException(
                    "cannot roll back " + link + ": there is no release before the current one in " + directory());
        }
        return all.get(at - 1);
    }

    private @Nullable Path current() throws IOException {
        return Files.isSymbolicLink(link)
                ? link.resolveSibling(Files.readSymbolicLink(link)).normalize()
                : null;
    }

    private List<Path> all() throws IOException {
        if (!Files.isDirectory(directory())) {
            return List.of();
        }
        try (Stream<Path> releases = Files.list(directory())) {
            return releases.filter(one -> Files.isDirectory(one, LinkOption.NOFOLLOW_LINKS))
                    .sorted()
                    .toList();
        }
    }

    /// Removes the oldest releases until `count` are left. The current release is never removed, and neither
    /// is a directory that `lockstep publish` has not named.
    ///
    /// @return the removed releases
    List<Path> keep(int count) throws IOException {
        List<Path> all = new ArrayList<>(all());
        all.remove(current());
        all.removeIf(directory -> time(directory) == null);
        List<Path> oldest = all.subList(0, Math.max(0, all.size() - count + 1));
        for (Path old : oldest) {
            DurableFiles.removeTree(old);
        }
        return oldest;
    }
}

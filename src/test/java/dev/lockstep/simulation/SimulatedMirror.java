package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.ignore.IgnoreRules;
import dev.lockstep.interfaces.mirror.Mirror;
import dev.lockstep.interfaces.mirror.MirrorDisk;
import dev.lockstep.interfaces.mirror.MirrorEntry;
import dev.lockstep.interfaces.mirror.MirrorSource;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Runs the production code of a mirror on a [SimulatedDisk], with kills, power losses and local changes. It
/// checks:
///
/// - Before every disk operation, each path is as it was at the mirror's log index or after the next commit. So no
///   file is incomplete, no path steps back or is briefly missing, and commits are applied in order.
/// - After every update, the copy equals the catalog at the mirror's log index.
/// - Every local change is kept, and nothing else is. Only an excluded file may remain in the copy.
final class SimulatedMirror implements DiskProcess {
    private static final Name KEPT = Name.of("kept");
    private static final IgnoreRules EXCLUDED = IgnoreRules.parse(Bytes.utf8("local*[13579]"));

    private final RandomGenerator random;
    private final ReplayedSource source;
    private final SimulatedDisk disk = new SimulatedDisk(() -> 1_000_000_000L, 1, true);
    private final SimulatedDisk.Inode folder;
    private final SimulatedDisk.Inode state;
    private final Set<Content> localVersions = new HashSet<>();
    private final Set<RelativePath> editedPaths = new HashSet<>();
    private @Nullable Mirror mirror;
    private long index;
    private int operationsLeft = Integer.MAX_VALUE;
    private int crashes;

    private static final class Crash extends Error {}

    SimulatedMirror(SimulatedLog log, long seed) throws IOException {
        random = new Random(seed);
        source = new ReplayedSource(log, random);
        folder = disk.createDirectory(disk.top(), RelativePath.of("copy"), 0755).inode;
        state = disk.createDirectory(disk.top(), RelativePath.of("state"), 0700).inode;
        disk.durable().syncNames();
    }

    /// Follows the whole log, and returns the number of crashes.
    int run() throws IOException {
        while (source.commitMore()) {
            operationsLeft = random.nextInt(3) == 0 ? random.nextInt(120) : Integer.MAX_VALUE;
            if (random.nextInt(10) == 0) {
                editLocally();
            }
            try {
                advance(random.nextInt(4) == 0);
            } catch (FolderException | MirrorSource.Unsuitable unexpected) {
                throw unexpected;
            } catch (IOException networkFailure) {
                requireWholeAndInOrder();
            } catch (Crash crash) {
                crashes++;
                mirror = null;
                if (random.nextBoolean()) {
                    var _ = disk.losePower(random);
                }
            }
        }
        operationsLeft = Integer.MAX_VALUE;
        advance(true);
        assertThat(index).isEqualTo(source.committed());
        Map<RelativePath, Content> kept = state.children.containsKey(KEPT)
                ? contents(disk.there(state, RelativePath.ROOT.child(KEPT)))
                : Map.of();
        Stream<Content> excluded = contents(folder).entrySet().stream()
                .filter(one -> isExcluded(one.getKey()))
                .map(Map.Entry::getValue);
        assertThat(Stream.concat(kept.values().stream(), excluded))
                .filteredOn(content -> !content.isDirectory())
                .as("kept files")
                .containsExactlyInAnyOrderElementsOf(localVersions);
        return crashes;
    }

    private void advance(boolean reverts) throws IOException {
        Mirror running = mirror != null
                ? mirror
                : new Mirror(
                        new MirrorDisk(
                                new SimulatedFolderRoot(this, disk, folder, Path.of("/copy")),
                                new SimulatedFolderRoot(this, disk, state, Path.of("/state")),
                                EXCLUDED),
                        source,
                        false,
                        InstantSource.fixed(Instant.EPOCH),
                        _ -> {});
        mirror = running;
        boolean _ = running.advance(Duration.ZERO);
        index = Math.max(index, running.index());
        if (reverts) {
            running.revertLocalChanges();
            editedPaths.removeIf(path -> !isExcluded(path));
        }
        Map<RelativePath, Object> expected = new TreeMap<>();
        Map<RelativePath, Object> actual = new TreeMap<>();
        source.tree(running.index())
                .forEach((path, entry) ->
                        expected.put(path, List.of(entry.content(), new Attributes(entry.mode(), entry.mtimeNanos()))));
        Oracle.eachFile(
                folder,
                RelativePath.ROOT,
                (path, inode) ->
                        actual.put(path, List.of(content(inode), inode.stamp().attributes())));
        expected.keySet().removeAll(editedPaths);
        actual.keySet().removeAll(editedPaths);
        assertThat(actual).as("the copy at %d", index).isEqualTo(expected);
    }

    private static boolean isExcluded(RelativePath path) {
        return EXCLUDED.isIgnored(path, false);
    }

    /// Overwrites a file, or creates one next to another entry.
    private void editLocally() throws IOException {
        List<RelativePath> paths = List.copyOf(contents(folder).keySet());
        if (paths.isEmpty()) {
            return;
        }
        RelativePath path = paths.get(random.nextInt(paths.size()));
        SimulatedDisk.Dentry file = disk.existing(folder, path, "edit");
        if (file.inode.kind != Kind.FILE || editedPaths.contains(path)) {
            path = path.parent().child(Name.of("local" + localVersions.size()));
            file = disk.createFile(folder, path, 0644);
        }
        disk.setBytes(file, Bytes.utf8("%33d".formatted(localVersions.size())).toArray());
        disk.durable().sync(file.inode);
        editedPaths.add(path);
        localVersions.add(content(file.inode));
    }

    private void requireWholeAndInOrder() {
        index = mirror == null ? index : Math.max(index, mirror.index());
        long ceiling = source.ceiling(index);
        Map<RelativePath, Content> copy = contents(folder);
        Stream.concat(copy.keySet().stream(), source.tree(index).keySet().stream())
                .filter(path -> !editedPaths.contains(path))
                .filter(path -> LongStream.rangeClosed(index, ceiling)
                        .mapToObj(at ->
                                Optional.ofNullable(source.tree(at).get(path)).map(MirrorEntry::content))
                        .noneMatch(Optional.ofNullable(copy.get(path))::equals))
                .forEach(path -> {
                    throw new AssertionError(
                            path + " is " + copy.get(path) + " between log indexes " + index + " and " + ceiling);
                });
    }

    private static Map<RelativePath, Content> contents(SimulatedDisk.Inode top) {
        Map<RelativePath, Content> contents = new TreeMap<>();
        Oracle.eachFile(top, RelativePath.ROOT, (path, inode) -> contents.put(path, content(inode)));
        return contents;
    }

    private static Content content(SimulatedDisk.Inode inode) {
        return switch (inode.kind) {
            case DIRECTORY -> new Content.Directory();
            case SYMLINK -> new Content.Symlink(inode.target);
            case FILE, SPECIAL -> new Content.File(Digest.of(Bytes.wrap(inode.bytes)), inode.bytes.length);
        };
    }

    @Override
    public void looks(String operation, RelativePath path) {
        if (operationsLeft-- <= 0) {
            throw new Crash();
        }
    }

    @Override
    public void changes(String operation, RelativePath path) {
        requireWholeAndInOrder();
        looks(operation, path);
    }

    @Override
    public Optional<SimulatedProcess> node() {
        return Optional.empty();
    }
}

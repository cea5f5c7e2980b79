package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.effort.Effort;
import dev.lockstep.simulation.FolderShape;
import dev.lockstep.simulation.FolderTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Whole folders, as [FolderShape] draws them, come to one server while the others save letters.
///
/// Three of them in every build. `-Dlockstep.seed=N` takes another seed, `-Dlockstep.rounds=N`
/// so many seeds from there; `./test --soak` brings all shapes in all ways, with files up to 64 MB.
/// `-Dlockstep.only="NODE_MODULES UNPACKED"` leaves out all others.
@Timeout(value = 2, unit = TimeUnit.HOURS)
final class RealFoldersIT {
    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.inThisJvm();

    private static final int ROUNDS = Integer.getInteger("lockstep.rounds", 1);
    private static final String ONLY = System.getProperty("lockstep.only", "");
    private static final boolean IS_FULL = Effort.isSoak();
    private static final int SAMPLE = 3;
    private static final int FILES_MAX = Effort.of(400, 5_000);
    private static final long BYTES_MAX = Effort.of(12, 400) * 1_000_000L;
    private static final Duration SOON = Duration.ofSeconds(Effort.of(30, 300));
    /// Far more than a letter needs on a busy machine, and less than it takes to elect leaders again and again.
    private static final Duration LETTER_TAKES_MAX = Duration.ofSeconds(10);

    private final LocalCluster cluster = SHARED.cluster();

    /// How a folder comes.
    private enum Way {
        COPIED("cp -r '%1$s' '%2$s'"),
        MOVED("mv '%1$s' '%2$s'"),
        UNPACKED("tar -C '%1$s' -cf '%1$s.tar' . && mkdir '%2$s' && tar -C '%2$s' -xf '%1$s.tar'"),
        SYNCHRONISED("rsync -a '%1$s/' '%2$s/'"),
        /// File by file, with the names that its program gives it first.
        WRITTEN("");

        private final String script;

        Way(String script) {
            this.script = script;
        }

        boolean isPossible() throws IOException, InterruptedException {
            return this != SYNCHRONISED
                    || Shell.run(Path.of("/"), List.of("sh", "-c", "command -v rsync"), LETTER_TAKES_MAX)
                                    .code()
                            == 0;
        }
    }

    private record Arrival(FolderShape shape, Way way) {
        @Override
        public String toString() {
            return shape + " " + way;
        }
    }

    @Test
    void foldersArriveWholeAndHoldUpNobody() throws Exception {
        long first = Long.getLong("lockstep.seed", 1);
        for (long seed = first; seed < first + ROUNDS; seed++) {
            Random random = new Random(seed);
            for (Arrival arrival : arrivals(random)) {
                arrives(arrival, seed, random.nextInt(3));
            }
        }
    }

    private static List<Arrival> arrivals(Random random) throws IOException, InterruptedException {
        List<Arrival> all = new ArrayList<>();
        for (Way way : Way.values()) {
            for (FolderShape shape : FolderShape.values()) {
                Arrival arrival = new Arrival(shape, way);
                if (way.isPossible() && arrival.toString().contains(ONLY)) {
                    all.add(arrival);
                }
            }
        }
        Collections.shuffle(all, random);
        return IS_FULL ? all : all.subList(0, Math.min(SAMPLE, all.size()));
    }

    private void arrives(Arrival arrival, long seed, int first) throws Exception {
        Area area = SHARED.area();
        Node node = cluster.nodes().get(first);
        FolderTree tree = arrival.shape().tree(seed, FILES_MAX, BYTES_MAX);
        String what = "%s on %s, seed %d: %d files, %d bytes"
                .formatted(arrival, node.id(), seed, tree.files().size(), tree.sizeBytes());
        System.out.println(what);
        Path source = Files.createDirectory(cluster.home().resolve("source-" + area.name()));
        make(tree, source, false);
        TreeImage wanted = TreeImage.of(source);
        Path target = area.on(node).resolve("folder");
        try (ExecutorService executor = Executors.newSingleThreadExecutor()) {
            Future<?> arriving = executor.submit(() -> {
                bring(arrival.way(), tree, source, target);
                Await.until(
                        what + " is everywhere",
                        SOON,
                        () -> node.face().sync(true, LETTER_TAKES_MAX).statusCode() == 200);
                return true;
            });
            letters(area, node, arriving);
            arriving.get();
        }
        cluster.awaitSame(SOON);
        // A conflict copy would be one more file.
        assertThat(TreeImage.of(target).differences(node.id(), wanted, "the source"))
                .as(what)
                .isEmpty();
        assertThat(area.on(node).toFile().list()).containsExactlyInAnyOrder("folder", "letter");
        Shell.in(cluster.home(), "rm -rf source-" + area.name() + "*");
        Shell.in(node.folder(), "rm -r " + area.name());
        cluster.awaitSame(SOON);
    }

    private static void bring(Way way, FolderTree tree, Path source, Path target)
            throws IOException, InterruptedException {
        if (way == Way.WRITTEN) {
            make(tree, Files.createDirectory(target), true);
        } else {
            Shell.in(source, way.script.formatted(source, target));
        }
    }

    /// The other servers save a letter in turn, each as soon as the last one is everywhere.
    private void letters(Area area, Node busy, Future<?> arriving) throws IOException {
        List<Node> others =
                cluster.nodes().stream().filter(node -> node != busy).toList();
        Duration slowest = Duration.ZERO;
        int letters = 0;
        do {
            String text = "letter " + letters;
            long startNanos = System.nanoTime();
            Files.writeString(area.on(others.get(letters++ % 2)).resolve("letter"), text);
            Await.until(text + " is everywhere", LETTER_TAKES_MAX, () -> {
                for (Node node : cluster.nodes()) {
                    if (!Files.readString(area.on(node).resolve("letter")).equals(text)) {
                        return false;
                    }
                }
                return true;
            });
            Duration took = Duration.ofNanos(System.nanoTime() - startNanos);
            slowest = took.compareTo(slowest) > 0 ? took : slowest;
        } while (!arriving.isDone());
        System.out.println(letters + " letters meanwhile, the slowest took " + slowest.toMillis() + " ms");
    }

    /// @param asItsProgram whether each file has its earlier names first
    private static void make(FolderTree tree, Path top, boolean asItsProgram) throws IOException {
        for (String directory : tree.directories()) {
            Files.createDirectory(at(top, directory));
        }
        for (FolderTree.File file : tree.files()) {
            byte[] bytes = new byte[(int) file.sizeBytes()];
            new Random(file.content()).nextBytes(bytes);
            List<String> paths = asItsProgram ? file.paths() : List.of(file.path());
            Path written = Files.write(at(top, paths.getFirst()), bytes);
            for (String next : paths.subList(1, paths.size())) {
                written = Files.move(written, at(top, next));
            }
        }
    }

    private static Path at(Path top, String path) {
        Path at = top;
        for (String name : path.split("/")) {
            at = RawName.under(at, name);
        }
        return at;
    }
}

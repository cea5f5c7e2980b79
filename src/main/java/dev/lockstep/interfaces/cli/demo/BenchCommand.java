package dev.lockstep.interfaces.cli.demo;

import dev.lockstep.base.model.Build;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.interfaces.cli.text.Amount;
import dev.lockstep.interfaces.cli.text.ExitCode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "bench",
        description = "Measure how long changes take to replicate between three nodes on this machine. For comparison,"
                + " also measure the same writes without Lockstep. The nodes run in a temporary directory.")
public final class BenchCommand implements Callable<Integer> {
    private static final int FILE_BYTES = 4096;
    private static final int EDIT_BYTES = 100;
    private static final int FILES_A_DIRECTORY = 100;
    private static final int BLOCK_BYTES = 1 << 20;
    private static final long ARRIVAL_MAX_NANOS = TimeUnit.MINUTES.toNanos(10);

    @Option(names = "--data", description = "A directory on the disk to be measured (default: the current directory).")
    private Path data = Path.of("");

    @Option(
            names = "--edits",
            description = "Number of small files in the latency test, which writes one file at a time (default:"
                    + " ${DEFAULT-VALUE}).")
    private int edits = 1000;

    @Option(names = "--files", description = "Number of small files in the bulk copy test (default: ${DEFAULT-VALUE}).")
    private int files = 10_000;

    @Option(
            names = "--large",
            converter = Amount.Mebibytes.class,
            description = "Size of the large test file, in MiB or with a unit such as 4G (default: ${DEFAULT-VALUE}).")
    private int largeMebibytes = 1024;

    private final Random random = new Random();

    @Override
    public Integer call() throws InterruptedException {
        if (edits < 1 || files < 1 || largeMebibytes < 1) {
            System.err.println("lockstep: --edits, --files and --large must be 1 or more");
            return ExitCode.WRONG_USAGE;
        }
        try (TemporaryHome home = TemporaryHome.in(data.toAbsolutePath(), "lockstep-bench")) {
            LocalNodes cluster = LocalNodes.temporary(home.path(), 3);
            Thread interrupted = new Thread(() -> end(cluster, home));
            Runtime.getRuntime().addShutdownHook(interrupted);
            try {
                return measure(home.path(), cluster) ? ExitCode.OK : ExitCode.FAILED;
            } finally {
                cluster.stop();
                Runtime.getRuntime().removeShutdownHook(interrupted);
            }
        } catch (IOException failed) {
            System.err.println("lockstep: " + failed);
            return ExitCode.FAILED;
        }
    }

    private static void end(LocalNodes cluster, TemporaryHome home) {
        cluster.stop();
        try {
            home.close();
        } catch (IOException failed) {
            System.err.println("lockstep: could not delete the temporary directory " + home.path() + ": " + failed);
        }
    }

    private boolean measure(Path home, LocalNodes cluster) throws IOException, InterruptedException {
        Path alone = Files.createDirectory(home.resolve("alone"));
        Path sources = Files.createDirectory(home.resolve("sources"));
        System.out.printf(
                "Lockstep %s, three nodes on one machine: %d processors, %s%n%n",
                Build.TEXT,
                Runtime.getRuntime().availableProcessors(),
                Files.getFileStore(home).type());
        if (!cluster.start()) {
            return false;
        }
        row("", "without Lockstep", "replicated to 2 nodes");
        edits(cluster, alone, "a small edit, cold start");
        burst(cluster, alone, sources, files + " files of 4 KiB");
        burst(cluster, alone, sources, "the same number of files again");
        edits(cluster, alone, "a small edit");
        large(cluster, alone, sources);
        return true;
    }

    private static void row(String what, String alone, String replicated) {
        System.out.printf("%-30s %24s %24s%n", what, alone, replicated);
    }

    private static void await(LocalNodes cluster, Path name, DirectoryStream.Filter<Path> isSeen, long startNanos)
            throws IOException, InterruptedException {
        for (int node = 2; node <= cluster.size(); node++) {
            Path file = cluster.folder(node).resolve(name);
            while (!isSeen.accept(file)) {
                long waited = System.nanoTime() - startNanos;
                if (waited > ARRIVAL_MAX_NANOS) {
                    throw new IOException("timed out waiting for " + file + " to be replicated");
                }
                // Poll less often as the wait gets longer, so that polling does not take CPU time from the nodes.
                TimeUnit.NANOSECONDS.sleep(Math.clamp(waited / 100, 100_000, 10_000_000));
            }
        }
    }

    private byte[] bytes(int size) {
        byte[] bytes = new byte[size];
        random.nextBytes(bytes);
        return bytes;
    }

    // --- small edits ---

    private void edits(LocalNodes cluster, Path alone, String what) throws IOException, InterruptedException {
        long[] synced = new long[edits];
        long[] arrived = new long[edits];
        try (FileChannel log =
                FileChannel.open(alone.resolve("log"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            for (int i = 0; i < edits; i++) {
                ByteBuffer edit = ByteBuffer.wrap(bytes(EDIT_BYTES));
                long start = System.nanoTime();
                log.write(edit);
                log.force(false);
                synced[i] = System.nanoTime() - start;
            }
        }
        for (int i = 0; i < edits; i++) {
            String name = what.replace(' ', '-') + "-" + i;
            byte[] edit = bytes(EDIT_BYTES);
            long start = System.nanoTime();
            Files.write(cluster.folder(1).resolve(name), edit);
            await(cluster, Path.of(name), Files::exists, start);
            arrived[i] = System.nanoTime() - start;
        }
        row(what, milliseconds(synced), milliseconds(arrived));
    }

    /// Formats the median and the 99th percentile of the given durations, in milliseconds.
    private static String milliseconds(long[] nanos) {
        Arrays.sort(nanos);
        return String.format(
                Locale.ROOT,
                "%.1f ms (99 %%: %.1f)",
                nanos[nanos.length / 2] / 1e6,
                nanos[(int) (nanos.length * 0.99)] / 1e6);
    }

    // --- many small files, and a large one ---

    private void burst(LocalNodes cluster, Path alone, Path sources, String what)
            throws IOException, InterruptedException {
        Path source = Files.createTempDirectory(sources, "files");
        List<Path> names = new ArrayList<>();
        for (int i = 0; i < files; i++) {
            if (i % FILES_A_DIRECTORY == 0) {
                names.add(source.getFileName().resolve("d" + i / FILES_A_DIRECTORY));
                Files.createDirectory(sources.resolve(names.getLast()));
            }
            names.add(source.getFileName().resolve("d" + i / FILES_A_DIRECTORY).resolve("f" + i));
            Files.write(sources.resolve(names.getLast()), bytes(FILE_BYTES));
        }
        names.addFirst(source.getFileName());
        copies(cluster, alone, sources, names, what);
    }

    private void large(LocalNodes cluster, Path alone, Path sources) throws IOException, InterruptedException {
        Path name = Path.of("large");
        try (FileChannel file =
                FileChannel.open(sources.resolve(name), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            for (int i = 0; i < largeMebibytes; i++) {
                file.write(ByteBuffer.wrap(bytes(BLOCK_BYTES)));
            }
        }
        copies(cluster, alone, sources, List.of(name), "a file of " + largeMebibytes + " MiB");
        long middle = (long) largeMebibytes * BLOCK_BYTES / 2;
        byte changed = (byte) ~byteAt(cluster.folder(1).resolve(name), middle);
        long start = System.nanoTime();
        try (FileChannel file = FileChannel.open(cluster.folder(1).resolve(name), StandardOpenOption.WRITE)) {
            file.write(ByteBuffer.wrap(new byte[] {changed}), middle);
        }
        await(cluster, name, file -> byteAt(file, middle) == changed, start);
        row("one byte changed in it", "", seconds(start));
    }

    private static byte byteAt(Path path, long offset) throws IOException {
        ByteBuffer one = ByteBuffer.allocate(1);
        try (FileChannel file = FileChannel.open(path)) {
            file.read(one, offset);
        }
        return one.get(0);
    }

    /// Measures copying the files without and with Lockstep, and prints both durations. The first measurement
    /// makes one plain local copy for each receiving node. The second measurement copies the files into the first
    /// node's folder, and waits until all other nodes have the files.
    private static void copies(LocalNodes cluster, Path alone, Path sources, List<Path> names, String what)
            throws IOException, InterruptedException {
        long start = System.nanoTime();
        for (int node = 2; node <= cluster.size(); node++) {
            copy(sources, names, Files.createTempDirectory(alone, "copy"));
        }
        try (NativeFolderRoot copied = NativeFolderRoot.open(alone)) {
            copied.syncfs();
        }
        String withoutNodes = seconds(start);
        start = System.nanoTime();
        copy(sources, names, cluster.folder(1));
        for (Path name : names) {
            await(cluster, name, Files::exists, start);
        }
        row(what, withoutNodes, seconds(start));
    }

    private static void copy(Path from, List<Path> names, Path to) throws IOException {
        for (Path name : names) {
            Files.copy(from.resolve(name), to.resolve(name));
        }
    }

    private static String seconds(long startNanos) {
        return String.format(Locale.ROOT, "%.1f s", (System.nanoTime() - startNanos) / 1e9);
    }
}

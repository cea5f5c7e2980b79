package dev.lockstep.interfaces.cli.mirror;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.ignore.IgnoreRules;
import dev.lockstep.interfaces.mirror.Mirror;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;

/// Starts many mirrors at once in this process, each with its own directory and TLS connection. It prints the time
/// until all are up to date, and the delay of small edits. The server must run on this machine.
///
/// The arguments are the server's URL, its fingerprint, the secret, a top-level directory of the server's folder,
/// a directory for the copies, and the number of mirrors.
public final class ManyMirrorsMeasurement {
    private static final int EDITS = 20;

    private ManyMirrorsMeasurement() {}

    public static void main(String[] arguments) throws Exception {
        Path original = Path.of(arguments[3]);
        int count = Integer.parseInt(arguments[5]);
        BlockingQueue<Long> arrivals = new LinkedBlockingQueue<>();
        Map<String, Integer> messages = new ConcurrentHashMap<>();
        Consumer<String> tell = line -> messages.merge(line, 1, Integer::sum);
        List<MirrorRun> runs = new ArrayList<>();
        for (int number = 0; number < count; number++) {
            MirrorServers servers = new MirrorServers(
                    List.of(URI.create(arguments[0])),
                    new ServerTrust(List.of(arguments[1]), null),
                    () -> arguments[2],
                    new Random(number));
            RelativePath top = RelativePath.of(original.getFileName().toString());
            MirrorDirectories directories =
                    MirrorDirectories.open(Path.of(arguments[4], "" + number), null, false, IgnoreRules.NONE);
            HttpSource source = new HttpSource(servers, top, directories.mode(), directories.group());
            Mirror mirror = new Mirror(directories.disk(), source, false, InstantSource.system(), tell);
            runs.add(new MirrorRun(mirror, servers, directories, () -> arrivals.add(System.nanoTime()), tell));
        }
        long startNanos = System.nanoTime();
        runs.forEach(run -> Thread.ofPlatform().daemon().start(() -> follow(run)));
        report("start", startNanos, arrivals, count);
        for (int edit = 0; edit < EDITS; edit++) {
            long editNanos = System.nanoTime();
            Files.writeString(original.resolve("edited"), "saved at " + editNanos);
            report("edit", editNanos, arrivals, count);
        }
        messages.forEach((line, times) -> System.out.println(times + " times: " + line));
    }

    private static void follow(MirrorRun run) {
        try {
            run.follow();
        } catch (IOException | InterruptedException failure) {
            throw new IllegalStateException(failure);
        }
    }

    private static void report(String what, long sinceNanos, BlockingQueue<Long> arrivals, int count)
            throws InterruptedException {
        List<Long> millis = new ArrayList<>();
        while (millis.size() < count) {
            millis.add((arrivals.take() - sinceNanos) / 1_000_000);
        }
        System.out.println(what + ": median " + millis.get(count / 2) + " ms, last " + millis.getLast() + " ms");
    }
}

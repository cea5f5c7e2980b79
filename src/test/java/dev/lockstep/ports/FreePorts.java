package dev.lockstep.ports;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;

/// Allocates loopback ports that remain free until a test binds them, and also while the test's node is down.
///
/// The ports come from below the kernel's ephemeral range, instead of from binding to port 0. To reserve a port
/// against other test processes, this process locks one byte of a shared file until it exits. Thread-safe.
public final class FreePorts {
    private static final int FIRST = 12_000;
    /// The ephemeral port range of Linux begins at 32768.
    private static final int END = 32_000;

    private static final FileChannel RESERVATIONS = open();
    private static final Map<Integer, FileLock> HELD = new HashMap<>();

    private static int candidate = FIRST;

    private FreePorts() {}

    private static FileChannel open() {
        Path file = Path.of("/tmp", "lockstep-test-ports-" + System.getProperty("user.name"));
        try {
            return FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    public static int next() {
        return nextRange(1);
    }

    /// Reserves `count` consecutive ports, and returns the first of them.
    public static int nextRange(int count) {
        return nextWith(IntStream.range(0, count).toArray());
    }

    /// Returns a base port, and reserves the ports at the given distances above it.
    public static synchronized int nextWith(int... distances) {
        while (candidate + IntStream.of(distances).max().orElseThrow() < END) {
            int first = candidate++;
            if (IntStream.of(distances).allMatch(distance -> reserve(first + distance))) {
                return first;
            }
        }
        throw new IllegalStateException("the tests have used up the ports " + FIRST + " to " + END);
    }

    private static boolean reserve(int port) {
        try {
            FileLock lock = HELD.containsKey(port) ? null : RESERVATIONS.tryLock(port, 1, false);
            if (lock == null) {
                return false;
            }
            HELD.put(port, lock);
            return !isListening(port);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private static boolean isListening(int port) throws IOException {
        try (var _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return true;
        } catch (ConnectException refused) {
            return false;
        }
    }
}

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

/// Ports of the loopback address that stay free until a test binds them, and again while its node is down. No port
/// is bound to find it: each is below the range from which the kernel takes ports by itself, and is reserved among
/// all test processes by a lock on its byte of one file, until this process ends. Thread-safe.
public final class FreePorts {
    private static final int FIRST = 12_000;
    /// Linux takes ports from 32768 on.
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

    /// The first of so many ports in a row.
    public static int nextRange(int count) {
        return nextWith(IntStream.range(0, count).toArray());
    }

    /// A port such that those at the given distances above it are reserved.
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

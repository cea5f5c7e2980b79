package dev.lockstep.interfaces.api;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.disk.folder.OrdinaryUser;
import dev.lockstep.it.Shell;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/// Acts as an unprivileged user of this machine. It runs a thread whose file operations and connections the
/// kernel attributes to that user. Only root can create a `Guest`.
public final class Guest implements AutoCloseable {
    private final String name;
    private final int port;
    private final ExecutorService thread = Executors.newSingleThreadExecutor();

    public record Answer(int status, Bytes body) {
        boolean isSuccess() {
            return status / 100 == 2;
        }

        public String text() {
            return body.toUtf8();
        }
    }

    /// @param port the port of the node's API
    public Guest(String name, int port) throws Exception {
        this.name = name;
        this.port = port;
        String[] ids =
                Shell.in(Path.of("/"), "id -u %1$s; id -g %1$s".formatted(name)).split("\n");
        thread.submit(() -> OrdinaryUser.become(Integer.parseInt(ids[0]), Integer.parseInt(ids[1])))
                .get();
    }

    /// A file operation that the user attempts directly on the disk.
    @FunctionalInterface
    interface Attempt {
        void run() throws IOException;
    }

    boolean succeeds(Attempt attempt) throws Exception {
        return thread.submit(() -> {
                    try {
                        attempt.run();
                        return true;
                    } catch (FileSystemException refused) {
                        return false;
                    }
                })
                .get();
    }

    /// Sends a request as this user. If the response is an event stream, only the first event is read.
    public Answer ask(String method, String address, String body) throws Exception {
        try (Socket socket = thread.submit(() -> new Socket(InetAddress.getLoopbackAddress(), port))
                .get()) {
            socket.getOutputStream()
                    .write(
                            "%s %s HTTP/1.0\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s"
                                    .formatted(method, address, body.length(), body)
                                    .getBytes(StandardCharsets.UTF_8));
            InputStream in = new BufferedInputStream(socket.getInputStream());
            String head = upTo("\r\n\r\n", in);
            byte[] rest = head.contains("event-stream")
                    ? upTo("\n\n", in).getBytes(StandardCharsets.ISO_8859_1)
                    : in.readAllBytes();
            return new Answer(Integer.parseInt(head.split(" ", 3)[1]), Bytes.wrap(rest));
        }
    }

    static String upTo(String end, InputStream in) throws IOException {
        StringBuilder text = new StringBuilder();
        for (int next = in.read(); next >= 0; next = text.toString().endsWith(end) ? -1 : in.read()) {
            text.append((char) next);
        }
        return text.toString();
    }

    @Override
    public String toString() {
        return name;
    }

    @Override
    public void close() {
        thread.close();
    }
}

package dev.lockstep.it;

import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.interfaces.api.ApiServer;
import dev.lockstep.interfaces.node.config.NodeConfig;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CountDownLatch;

/// A node, including its API, that runs in the test's JVM instead of a separate process. It starts several times
/// faster once its classes are loaded. It has no pid, user, namespace or heap limit of its own, and it cannot be
/// killed.
final class EmbeddedNode extends Process {
    private final Thread running;
    private final CountDownLatch stop = new CountDownLatch(1);
    private final Path log;
    private volatile int exitValue;

    EmbeddedNode(NodeConfig config, Path log) {
        this.log = log;
        this.running = Thread.ofPlatform().daemon().name(config.node().value()).unstarted(() -> run(config));
        running.start();
    }

    private void run(NodeConfig config) {
        try (var node = dev.lockstep.interfaces.node.Node.start(config, this::print, this::fail);
                ApiServer api = ApiServer.start(config.http(), null, node)) {
            node.announceApi(api.address());
            stop.await();
        } catch (StartRefused | IOException | InterruptedException failure) {
            fail(failure);
        }
    }

    private void fail(Throwable cause) {
        cause.printStackTrace();
        print("the node cannot continue: " + cause);
        exitValue = 1;
        stop.countDown();
    }

    private void print(String line) {
        try {
            Files.writeString(log, line + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    @Override
    public void destroy() {
        stop.countDown();
    }

    @Override
    public int waitFor() throws InterruptedException {
        running.join();
        return exitValue;
    }

    @Override
    public int exitValue() {
        if (running.isAlive()) {
            throw new IllegalThreadStateException("the node is running");
        }
        return exitValue;
    }

    @Override
    public OutputStream getOutputStream() {
        return OutputStream.nullOutputStream();
    }

    @Override
    public InputStream getInputStream() {
        return InputStream.nullInputStream();
    }

    @Override
    public InputStream getErrorStream() {
        return InputStream.nullInputStream();
    }
}

package dev.lockstep.interfaces.cli.client;

import dev.lockstep.history.query.ChosenImage;
import dev.lockstep.interfaces.api.json.Responses;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;

/// Sends one HTTP/1.1 request to a node, over TCP or a Unix socket, and reads the response (RFC 9112). This class
/// exists because the JDK's HTTP clients do not support Unix sockets. Not thread-safe.
final class HttpCall extends InputStream {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
    private static final int BUFFER_BYTES = 64 << 10;
    private static final int LINE_BYTES_MAX = 32 << 10;
    private static final int HEX = 16;

    private final SocketChannel channel;
    private final Selector selector;
    private final Duration timeout;
    private final ByteBuffer received = ByteBuffer.allocate(BUFFER_BYTES).flip();
    /// The number of unread bytes in the response body, or in the current chunk if the body is chunked.
    private long restBytes;
    private boolean isChunked;
    /// True if the response has no declared length, so that its body ends when the connection closes.
    private boolean isOpenEnded;

    private String revision = "";
    private String cluster = "";
    private String olderImage = "";

    private HttpCall(SocketChannel channel, Selector selector, Duration timeout) {
        this.channel = channel;
        this.selector = selector;
        this.timeout = timeout;
    }

    /// @param timeout the maximum time that each read or write may block after the connection is established
    static HttpCall open(SocketAddress node, Duration timeout) throws IOException {
        if (node instanceof InetSocketAddress address && address.isUnresolved()) {
            throw new UnknownHostException(address.getHostString());
        }
        HttpCall call = new HttpCall(
                node instanceof InetSocketAddress
                        ? SocketChannel.open()
                        : SocketChannel.open(StandardProtocolFamily.UNIX),
                Selector.open(),
                timeout);
        try {
            call.channel.configureBlocking(false);
            call.channel.register(call.selector, 0);
            if (!call.channel.connect(node)) {
                call.await(SelectionKey.OP_CONNECT, CONNECT_TIMEOUT);
                call.channel.finishConnect();
            }
            return call;
        } catch (IOException refused) {
            call.close();
            throw refused;
        }
    }

    /// @param head the request line and the header fields
    /// @return the HTTP status code. The caller then reads the response body from this stream.
    int send(String head, byte[] content) throws IOException {
        ByteBuffer[] request = {ByteBuffer.wrap(head.getBytes(StandardCharsets.ISO_8859_1)), ByteBuffer.wrap(content)};
        while (request[0].hasRemaining() || request[1].hasRemaining()) {
            if (channel.write(request) == 0) {
                await(SelectionKey.OP_WRITE, timeout);
            }
        }
        try {
            int status = Integer.parseInt(line().split(" ", 3)[1]);
            boolean hasLength = status == 204 || status == 304;
            for (String field = line(); !field.isEmpty(); field = line()) {
                String[] parts = field.split(":", 2);
                if (parts[0].equalsIgnoreCase("Content-Length")) {
                    restBytes = Long.parseLong(parts[1].strip());
                    hasLength = true;
                } else if (parts[0].equalsIgnoreCase("Transfer-Encoding")) {
                    isChunked = true;
                } else if (parts[0].equalsIgnoreCase("ETag")) {
                    revision = parts[1].strip().replace("\"", "");
                } else if (parts[0].equalsIgnoreCase(Responses.CLUSTER_HEADER)) {
                    cluster = parts[1].strip();
                } else if (parts[0].equalsIgnoreCase(ChosenImage.HEADER)) {
                    olderImage = parts[1].strip();
                }
            }
            isOpenEnded = !hasLength && !isChunked;
            return status;
        } catch (NumberFormatException | ArrayIndexOutOfBoundsException foreign) {
            throw new IOException("the response is not valid HTTP", foreign);
        }
    }

    /// Returns the `ETag` of the response without its quotes, or an empty string if the response has none.
    String revision() {
        return revision;
    }

    /// Returns the header [ChosenImage#HEADER], or an empty string if the response has none.
    String olderImage() {
        return olderImage;
    }

    /// Returns the id of the cluster, or an empty string if the response does not name it.
    String cluster() {
        return cluster;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (isChunked && restBytes == 0) {
            nextChunk();
        }
        if (length == 0) {
            return 0;
        }
        if (isOpenEnded) {
            restBytes = Long.MAX_VALUE;
        }
        if (restBytes == 0 || (!received.hasRemaining() && !fill())) {
            return -1;
        }
        int count = (int) Math.min(Math.min(length, received.remaining()), restBytes);
        received.get(target, offset, count);
        restBytes -= count;
        if (isChunked && restBytes == 0) {
            line();
        }
        return count;
    }

    private void nextChunk() throws IOException {
        try {
            restBytes = Long.parseLong(line().split(";", 2)[0].strip(), HEX);
        } catch (NumberFormatException foreign) {
            throw new IOException("the response is not valid HTTP", foreign);
        }
        if (restBytes == 0) {
            isChunked = false;
            while (!line().isEmpty()) {
                // Ignore the trailer fields.
            }
        }
    }

    private String line() throws IOException {
        StringBuilder line = new StringBuilder();
        while (line.length() < LINE_BYTES_MAX) {
            if (!received.hasRemaining()) {
                fill();
            }
            char next = (char) (received.get() & 0xFF);
            if (next == '\n') {
                return line.toString().stripTrailing();
            }
            line.append(next);
        }
        throw new IOException("the response is not valid HTTP");
    }

    /// Refills the buffer. Returns false if the body has no declared length and the connection has closed.
    private boolean fill() throws IOException {
        received.clear();
        int count = channel.read(received);
        while (count == 0) {
            await(SelectionKey.OP_READ, timeout);
            count = channel.read(received);
        }
        received.flip();
        if (count < 0 && !isOpenEnded) {
            throw new EOFException("the node closed the connection in the middle of its response");
        }
        return count > 0;
    }

    private void await(int operation, Duration longest) throws IOException {
        channel.keyFor(selector).interestOps(operation);
        selector.selectedKeys().clear();
        int ready = selector.select(longest.toMillis());
        if (ready == 0 && Thread.currentThread().isInterrupted()) {
            throw new InterruptedIOException("interrupted while waiting for the node's response");
        }
        if (ready == 0) {
            throw new SocketTimeoutException("no answer within " + longest.toSeconds() + " s");
        }
    }

    @Override
    public void close() throws IOException {
        selector.close();
        channel.close();
    }
}

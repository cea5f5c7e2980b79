package dev.lockstep.interfaces.cli.mirror;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.util.Base64;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;

/// A connection through a proxy that is itself reached with TLS (`CONNECT`, RFC 9110 section 9.3.6). The JDK
/// supports only proxies without TLS. To its user, this is a plain socket, over which TLS with the server is
/// layered as usual. As with curl, the proxy's certificate must come from an authority of the system.
final class TunnelSocket extends Socket {
    private static final int RESPONSE_BYTES_MAX = 16 << 10;

    private final ProxyAddress proxy;
    private volatile Socket toProxy = new Socket(Proxy.NO_PROXY);

    TunnelSocket(ProxyAddress proxy) {
        this.proxy = proxy;
    }

    @Override
    public void connect(SocketAddress server, int timeoutMillis) throws IOException {
        try {
            toProxy.connect(new InetSocketAddress(proxy.host(), proxy.port()), timeoutMillis);
            toProxy.setSoTimeout(timeoutMillis);
            startTls();
            requestTunnel((InetSocketAddress) server);
        } catch (IOException failure) {
            close();
            throw failure;
        }
    }

    private void startTls() throws IOException {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[] {Authorities.ofSystem()}, null);
            SSLSocket secure =
                    (SSLSocket) context.getSocketFactory().createSocket(toProxy, proxy.host(), proxy.port(), true);
            toProxy = secure;
            SSLParameters parameters = secure.getSSLParameters();
            parameters.setEndpointIdentificationAlgorithm("HTTPS");
            secure.setSSLParameters(parameters);
            secure.startHandshake();
        } catch (GeneralSecurityException unusable) {
            throw new IOException("the system's certificates cannot be used: " + unusable.getMessage(), unusable);
        } catch (SSLHandshakeException refused) {
            throw refused.getCause() instanceof CertificateException
                    ? new IOException("the proxy's certificate is not trusted: " + refused.getMessage(), refused)
                    : refused;
        }
    }

    private void requestTunnel(InetSocketAddress server) throws IOException {
        String host = server.getHostString();
        String target =
                (host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host) + ":" + server.getPort();
        String request = "CONNECT " + target + " HTTP/1.1\r\nHost: " + target + "\r\n";
        if (!proxy.user().isEmpty()) {
            byte[] credentials = (proxy.user() + ":" + proxy.password()).getBytes(StandardCharsets.UTF_8);
            request += "Proxy-Authorization: Basic " + Base64.getEncoder().encodeToString(credentials) + "\r\n";
        }
        getOutputStream().write((request + "\r\n").getBytes(StandardCharsets.UTF_8));
        String status = readResponse().lines().findFirst().orElse("");
        if (!status.matches("HTTP/1\\.\\d 2\\d\\d( .*)?")) {
            throw new IOException("the proxy answers " + status.replaceAll("\\P{Print}", "?"));
        }
    }

    /// Reads byte by byte, because everything after the empty line belongs to the server.
    private String readResponse() throws IOException {
        InputStream in = getInputStream();
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
            int next = in.read();
            if (next < 0 || head.length() == RESPONSE_BYTES_MAX) {
                throw new EOFException("the proxy's response is incomplete");
            }
            head.append((char) next);
        }
        return head.toString();
    }

    @Override
    public InputStream getInputStream() throws IOException {
        return toProxy.getInputStream();
    }

    @Override
    public OutputStream getOutputStream() throws IOException {
        return toProxy.getOutputStream();
    }

    @Override
    public void setSoTimeout(int timeoutMillis) throws SocketException {
        toProxy.setSoTimeout(timeoutMillis);
    }

    @Override
    public int getSoTimeout() throws SocketException {
        return toProxy.getSoTimeout();
    }

    @Override
    public void setTcpNoDelay(boolean isOn) throws SocketException {
        toProxy.setTcpNoDelay(isOn);
    }

    @Override
    public int getSoLinger() throws SocketException {
        return toProxy.getSoLinger();
    }

    @Override
    public boolean isConnected() {
        return toProxy.isConnected();
    }

    @Override
    public boolean isClosed() {
        return toProxy.isClosed();
    }

    @Override
    public void close() throws IOException {
        try {
            toProxy.close();
        } finally {
            super.close();
        }
    }
}

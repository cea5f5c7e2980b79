package dev.lockstep.interfaces.cli.mirror;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import javax.net.ssl.SSLSocketFactory;

/// Makes an [HttpsURLConnection] use a [TunnelSocket]. The connection asks for an unconnected socket, connects
/// it, and then asks for TLS on top of it. Thread-safe.
final class TunnelSockets extends SSLSocketFactory {
    private final ProxyAddress proxy;
    private final SSLSocketFactory toServer;

    TunnelSockets(ProxyAddress proxy, SSLSocketFactory toServer) {
        this.proxy = proxy;
        this.toServer = toServer;
    }

    @Override
    public Socket createSocket() {
        return new TunnelSocket(proxy);
    }

    @Override
    public Socket createSocket(Socket tunnel, String host, int port, boolean closesTunnel) throws IOException {
        return toServer.createSocket(tunnel, host, port, closesTunnel);
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
        throw bypass();
    }

    @Override
    public Socket createSocket(InetAddress host, int port) throws IOException {
        throw bypass();
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress local, int localPort) throws IOException {
        throw bypass();
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort) throws IOException {
        throw bypass();
    }

    private static SocketException bypass() {
        return new SocketException("a direct connection would bypass the proxy");
    }

    @Override
    public String[] getDefaultCipherSuites() {
        return toServer.getDefaultCipherSuites();
    }

    @Override
    public String[] getSupportedCipherSuites() {
        return toServer.getSupportedCipherSuites();
    }
}

package dev.lockstep.interfaces.api;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.periodic.Periodic;
import dev.lockstep.disk.state.ApiSocket;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.PodFiles;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.api.request.Access;
import dev.lockstep.interfaces.api.request.Authorizer;
import dev.lockstep.interfaces.api.request.Callers;
import dev.lockstep.interfaces.node.Node;
import dev.lockstep.interfaces.overview.ClusterOverview;
import dev.lockstep.interfaces.overview.EventStream;
import dev.lockstep.interfaces.overview.Trends;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.Executors;
import org.eclipse.jetty.ee11.servlet.ServletContextHandler;
import org.eclipse.jetty.ee11.servlet.ServletHolder;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.AbstractConnectionFactory;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.SecureRequestCustomizer;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.server.handler.ErrorHandler;
import org.eclipse.jetty.unixdomain.server.UnixDomainServerConnector;
import org.eclipse.jetty.util.Callback;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.json.JsonMapper;

/// The HTTP server of a node. Requests run on virtual threads.
public final class ApiServer implements AutoCloseable {
    private static final int THREADS_MAX = 16;
    /// The maximum size of the request line and the headers. A Linux path has up to 4095 bytes, and
    /// percent-encoding can triple its length. The remaining space is for the headers.
    private static final int HEADER_BYTES_MAX = 32 << 10;

    private static final int CONNECTIONS_MAX = 1024;
    private static final int SOCKET_CONNECTIONS_MAX = 256;
    private static final long IDLE_MILLIS = 60_000;
    private static final Duration MEASURE_EVERY = Duration.ofSeconds(10);

    private static final Logger log = LoggerFactory.getLogger(ApiServer.class);

    private final Server server;
    private final ClusterOverview overview;
    private final EventStream events;
    private final Routes routes;
    private final FolderRegistry board;
    private final FolderPage page;
    private final Periodic measuring;

    private ApiServer(
            Server server,
            ClusterOverview overview,
            EventStream events,
            Routes routes,
            FolderRegistry board,
            FolderPage page,
            Periodic measuring) {
        this.server = server;
        this.overview = overview;
        this.events = events;
        this.routes = routes;
        this.board = board;
        this.page = page;
        this.measuring = measuring;
    }

    Routes routes() {
        return routes;
    }

    /// Starts the server for a process that runs a single node.
    ///
    /// @param address the loopback address for plain HTTP
    /// @param https the HTTPS settings for access from other machines, or null to disable HTTPS
    /// @throws IOException if the server cannot listen on an address
    public static ApiServer start(Address address, @Nullable HttpsConfig https, Node node) throws IOException {
        return start(address, https, node, true, FolderRegistry.ofOne());
    }

    /// Starts the server for one of the folders of this process.
    ///
    /// @param isFirst whether the node serves the first folder of this process
    public static ApiServer start(
            Address address, @Nullable HttpsConfig https, Node node, boolean isFirst, FolderRegistry board)
            throws IOException {
        QueuedThreadPool threads = new QueuedThreadPool(THREADS_MAX, 2);
        threads.setName("http");
        threads.setDaemon(true);
        threads.setVirtualThreadsExecutor(Executors.newVirtualThreadPerTaskExecutor());
        Server server = new Server(threads);
        HttpConfiguration configuration = new HttpConfiguration();
        configuration.setSendServerVersion(false);
        configuration.setSendDateHeader(false);
        // Disable form parsing. `curl --data-binary` sends every file with the content type of an HTML form. With
        // form parsing, reading a request parameter would therefore consume the uploaded file.
        configuration.setFormEncodedMethods();
        configuration.setRequestHeaderSize(HEADER_BYTES_MAX);
        // Disable Jetty's header cache, which would use 100 KB for each keep-alive connection.
        configuration.setHeaderCacheSize(0);
        // Relax Jetty's URI checks, because they reject some valid file names. PathParameter decodes and
        // validates the path instead.
        configuration.setUriCompliance(UriCompliance.UNSAFE);
        ServerConnector connector =
                listen(server, address, new ServerConnector(server, 1, 1, new CountingConnections(configuration)));
        Callers callers = new Callers(
                node.folderAccess(), PodFiles.beside(node.config().state()).exist());
        connector.addEventListener(callers);
        RenewingTls tls = https == null ? null : new RenewingTls(https);
        ServerConnector secure = https == null || tls == null
                ? null
                : listen(server, https.address(), secure(server, configuration, tls));
        // Limit the number of connections, so that enough file descriptors remain for replicating files.
        // Further connections have to wait.
        server.addBean(new NetworkConnectionLimit(CONNECTIONS_MAX, server));
        ClusterOverview overview = new ClusterOverview(node, InstantSource.system());
        Trends trends = new Trends(InstantSource.system());
        EventStream events = new EventStream(node, overview, trends);
        Access access = Access.open(new DurableFiles(), node.config().state(), InstantSource.system());
        ServletContextHandler context = new ServletContextHandler();
        context.getServletHandler().setDecodeAmbiguousURIs(true);
        FolderPage page = new FolderPage(
                node.config().folder().toString(),
                access,
                () -> bound(connector),
                () -> Optional.ofNullable(secure).map(ApiServer::bound));
        Routes routes = new Routes(node, overview, events, trends, page, board, new HttpsServers(node, page, tls));
        context.addServlet(
                new ServletHolder(new ApiServlet(node, routes, new Authorizer(node, access, callers))), "/*");
        context.setErrorHandler(new PlainErrors());
        server.setErrorHandler(new PlainErrors());
        server.setHandler(context);
        try {
            server.start();
        } catch (Exception refused) {
            overview.close();
            throw new IOException("cannot listen on HTTP address " + address + ": " + refused.getMessage(), refused);
        }
        listenLocally(server, node.config().state(), isFirst, callers, configuration);
        board.add(page, overview::findings);
        return new ApiServer(server, overview, events, routes, board, page, record(node, trends));
    }

    /// Starts to record the node's activity, and returns the loop that takes the measurements.
    private static Periodic record(Node node, Trends trends) {
        node.listens(applied -> trends.changed(applied.touched().size()));
        Periodic measuring = Periodic.paced(
                "trends",
                () -> {
                    trends.measured(node.sentBytes(), node.lag(), node.historyBytes());
                    return Optional.of(MEASURE_EVERY);
                },
                node::fail);
        measuring.start();
        return measuring;
    }

    private static ServerConnector listen(Server server, Address address, ServerConnector connector) {
        connector.setHost(address.host());
        connector.setPort(address.port());
        connector.setAcceptQueueSize(CONNECTIONS_MAX);
        connector.setIdleTimeout(IDLE_MILLIS);
        server.addConnector(connector);
        return connector;
    }

    /// Listens on the Unix socket. A failure is only logged, because the command line can fall back to TCP.
    private static void listenLocally(
            Server server, Path state, boolean isFirst, Callers callers, HttpConfiguration configuration) {
        try {
            Path socket = ApiSocket.free(state, isFirst);
            if (socket == null) {
                return;
            }
            UnixDomainServerConnector connector =
                    new UnixDomainServerConnector(server, 0, 1, new CountingConnections(configuration));
            connector.setUnixDomainPath(socket);
            connector.setIdleTimeout(IDLE_MILLIS);
            connector.addEventListener(callers);
            connector.addBean(new NetworkConnectionLimit(SOCKET_CONNECTIONS_MAX, connector));
            connector.start();
            server.addConnector(connector);
            // Every user may connect. As on the loopback address, each request is checked against the permissions
            // of the user who sent it.
            Files.setPosixFilePermissions(socket, PosixFilePermissions.fromString("rw-rw-rw-"));
        } catch (Exception refused) {
            log.atWarn().setCause(refused).log("the API's Unix socket could not be opened; commands will use TCP");
        }
    }

    private static ServerConnector secure(Server server, HttpConfiguration plain, RenewingTls tls) {
        HttpConfiguration configuration = new HttpConfiguration(plain);
        // Clients may connect by an IP address that is not in the certificate, so the SNI host check is off.
        configuration.addCustomizer(new SecureRequestCustomizer(false));
        return new ServerConnector(
                server, 1, 1, AbstractConnectionFactory.getFactories(tls, new CountingConnections(configuration)));
    }

    private static Address bound(ServerConnector connector) {
        // The port is negative once the connector is closed.
        return new Address(connector.getHost(), Math.max(0, connector.getLocalPort()));
    }

    /// Sends the error response if Jetty rejects a request or a handler throws an unexpected exception. The
    /// response contains a status and a short reason, but no internal details.
    private static final class PlainErrors implements Request.Handler {
        @Override
        public boolean handle(Request request, Response response, Callback callback) {
            Throwable failure = (Throwable) request.getAttribute(ErrorHandler.ERROR_EXCEPTION);
            int status = response.getStatus();
            if (failure != null && status >= HttpStatus.INTERNAL_SERVER_ERROR_500) {
                log.atError().setCause(failure).log("a request failed");
            }
            response.getHeaders().put(HttpHeader.CONTENT_TYPE, "application/json;charset=utf-8");
            response.getHeaders().put("X-Content-Type-Options", "nosniff");
            boolean isTooLong =
                    status == HttpStatus.URI_TOO_LONG_414 || status == HttpStatus.REQUEST_HEADER_FIELDS_TOO_LARGE_431;
            String reason = isTooLong
                    ? "the request is too large: the URL and the headers are limited to " + HEADER_BYTES_MAX
                            + " bytes in total and to "
                            + CountingConnections.FIELDS_MAX + " header fields"
                    : HttpStatus.getMessage(status);
            String body = JsonMapper.shared().writeValueAsString(Responses.Failure.of(status, reason));
            Content.Sink.write(response, true, body, callback);
            return true;
        }
    }

    public Address address() {
        return page.plain().get();
    }

    @Override
    public void close() throws IOException {
        board.remove(page);
        measuring.close();
        events.close();
        overview.close();
        try {
            server.stop();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } catch (Exception failure) {
            throw new IOException("cannot stop the API server: " + failure.getMessage(), failure);
        }
    }
}

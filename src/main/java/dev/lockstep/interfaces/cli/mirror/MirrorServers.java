package dev.lockstep.interfaces.cli.mirror;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.ApiClient;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Sends a mirror's requests to one of its servers, and chooses the next server after a failure. Not thread-safe.
///
/// The requests use the JDK's [HttpURLConnection]. Its newer `HttpClient` ignores SOCKS proxies, and has no timeout
/// for a response body that stalls.
final class MirrorServers {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration PAUSE_MIN = Duration.ofMillis(250);
    private static final Duration PAUSE_MAX = Duration.ofSeconds(30);
    private static final int ERROR_BYTES_MAX = 4096;

    private final List<URI> servers;
    private final ServerTrust trust;
    private final SecretSource secrets;
    private final ProxySettings proxies = new ProxySettings(System.getenv());
    private final RandomGenerator random;
    private final String id = UUID.randomUUID().toString();
    private String secret;
    private int current;
    private int failures;
    private Duration retryAfter = Duration.ZERO;

    /// Thrown if a server cannot be reached or responds with an error.
    static final class ServerFailure extends IOException {
        static final int NO_RESPONSE = 0;
        static final int UNTRUSTED = -1;

        private final int status;

        private ServerFailure(int status, String message, @Nullable IOException cause) {
            super(message, cause);
            this.status = status;
        }

        int status() {
            return status;
        }
    }

    @FunctionalInterface
    interface SecretSource {
        String read() throws IOException;
    }

    MirrorServers(List<URI> servers, ServerTrust trust, SecretSource secrets, RandomGenerator random)
            throws IOException {
        this.servers = List.copyOf(servers);
        this.trust = trust;
        this.secrets = secrets;
        this.secret = secrets.read();
        this.random = random;
    }

    /// Sends a GET request, and returns a successful response.
    ///
    /// @param offset the first byte to request
    /// @param patience the time that the server needs in addition to an ordinary request
    HttpURLConnection get(String target, long offset, Duration patience) throws IOException {
        URI server = servers.get(current);
        HttpURLConnection request = proxies.open(server.resolve(target), secure -> trust.applyTo(secure, servers));
        request.setInstanceFollowRedirects(false);
        request.setConnectTimeout((int) CONNECT_TIMEOUT.toMillis());
        request.setReadTimeout(Math.clamp(READ_TIMEOUT.plus(patience).toMillis(), 1, Integer.MAX_VALUE));
        request.setRequestProperty(Responses.MIRROR_HEADER, id);
        request.setRequestProperty("Authorization", "Bearer " + secret);
        if (offset > 0) {
            request.setRequestProperty("Range", "bytes=" + offset + "-");
        }
        int status = status(
                request,
                server.getRawAuthority()
                        + proxies.proxyFor(server)
                                .map(proxy -> " (through the proxy " + proxy.host() + ")")
                                .orElse(""));
        if (status == HttpURLConnection.HTTP_OK || status == HttpURLConnection.HTTP_PARTIAL) {
            return request;
        }
        if (status == HttpURLConnection.HTTP_UNAUTHORIZED && hasNewSecret()) {
            request.disconnect();
            return get(target, offset, patience);
        }
        retryAfter = Duration.ofSeconds(Math.clamp(
                request.getHeaderFieldLong("Retry-After", 0), retryAfter.toSeconds(), 2 * PAUSE_MAX.toSeconds()));
        throw new ServerFailure(status, server.getRawAuthority() + " answers " + status + ": " + reason(request), null);
    }

    private boolean hasNewSecret() {
        String refused = secret;
        try {
            secret = secrets.read();
        } catch (IOException | IllegalArgumentException unusable) {
            // The file may be in the middle of an update. It is read again after the next refusal.
        }
        return !secret.equals(refused);
    }

    private static int status(HttpURLConnection request, String server) throws ServerFailure {
        try {
            return request.getResponseCode();
        } catch (UnknownHostException unknown) {
            throw new ServerFailure(ServerFailure.NO_RESPONSE, server + " is unreachable: unknown host name", unknown);
        } catch (IOException failed) {
            throw failed.getCause() instanceof CertificateException untrusted
                    ? new ServerFailure(
                            ServerFailure.UNTRUSTED, server + " is refused: " + untrusted.getMessage(), failed)
                    : new ServerFailure(
                            ServerFailure.NO_RESPONSE, server + " is unreachable: " + failed.getMessage(), failed);
        }
    }

    private static String reason(HttpURLConnection response) throws IOException {
        try (InputStream body =
                Objects.requireNonNullElseGet(response.getErrorStream(), InputStream::nullInputStream)) {
            String error = ApiClient.read(
                            Bytes.wrap(body.readNBytes(ERROR_BYTES_MAX)).toUtf8(), Responses.Failure.class)
                    .error();
            if (response.getResponseCode() == HttpURLConnection.HTTP_UNAUTHORIZED) {
                return "the secret is wrong or has been revoked; create a new one with `lockstep access add`";
            }
            return error.isEmpty() ? String.valueOf(response.getResponseMessage()) : error;
        }
    }

    void succeeded() {
        failures = 0;
        retryAfter = Duration.ZERO;
    }

    /// Switches to the next server, and returns how long to wait. The time is zero until all servers have failed,
    /// and then follows an exponential backoff with jitter.
    Duration failOver() {
        current = (current + 1) % servers.size();
        if (++failures % servers.size() != 0) {
            return Duration.ZERO;
        }
        long millis = Math.min(PAUSE_MAX.toMillis(), PAUSE_MIN.toMillis() << Math.min(failures / servers.size(), 10));
        Duration pause = retryAfter.plusMillis(random.nextLong(millis / 2, millis));
        retryAfter = Duration.ZERO;
        return pause;
    }
}

package dev.lockstep.interfaces.api;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.api.request.CertificateNames;
import dev.lockstep.interfaces.node.Node;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Collects the HTTPS addresses and certificate fingerprints of all servers, for the command that starts a mirror.
/// Thread-safe.
final class HttpsServers {
    private static final String CALL = "api.https-named";

    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private final Node node;
    private final FolderPage page;
    private final @Nullable RenewingTls tls;

    /// @param tls null if this node has no HTTPS address
    HttpsServers(Node node, FolderPage page, @Nullable RenewingTls tls) {
        this.node = node;
        this.page = page;
        this.tls = tls;
        node.serve(CALL, (_, _, _) -> own());
    }

    /// Returns the servers that respond and have HTTPS, beginning with this one.
    List<Responses.HttpsServer> all() throws InterruptedException {
        return Stream.concat(Stream.of(own()), node.questions().answers(CALL, Bytes.EMPTY, TIMEOUT).values().stream())
                .map(answer -> answer.toUtf8().split(" "))
                .filter(words -> words.length >= 2)
                .map(words -> new Responses.HttpsServer(words[0], words[1], words.length > 2 ? words[2] : null))
                .toList();
    }

    private Bytes own() {
        if (tls == null) {
            return Bytes.EMPTY;
        }
        HttpsConfig config = tls.current();
        String host = node.address().host();
        Optional<String> named = CertificateNames.of(config.serverCertificate())
                .choose(host, node.id().value())
                .filter(_ -> !config.isSelfSigned())
                .flatMap(name -> page.secure().get().map(bound -> " https://" + name + ":" + bound.port() + "/"));
        return Bytes.utf8(page.home(host) + " " + config.fingerprint() + named.orElse(""));
    }
}

package dev.lockstep.interfaces.api;

import dev.lockstep.disk.state.InvalidConfiguration;
import java.net.InetSocketAddress;
import javax.net.ssl.SSLEngine;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A TLS configuration that reloads the certificate from its files after a renewal. If the files cannot be used,
/// for example in the middle of a renewal, the previous certificate remains in use. Thread-safe.
final class RenewingTls extends SslContextFactory.Server {
    private static final Logger log = LoggerFactory.getLogger(RenewingTls.class);

    private HttpsConfig shown;
    /// The last logged error about the certificate files, or an empty string. This field prevents the same error
    /// from being logged repeatedly.
    private String problem = "";

    RenewingTls(HttpsConfig first) {
        shown = first;
        setKeyStore(first.keys());
        setKeyStorePassword(HttpsConfig.PASSWORD);
        setIncludeProtocols("TLSv1.2", "TLSv1.3");
    }

    @Override
    public SSLEngine newSSLEngine(InetSocketAddress client) {
        renew();
        return super.newSSLEngine(client);
    }

    /// Returns the configuration whose certificate the next client will get.
    synchronized HttpsConfig current() {
        renew();
        return shown;
    }

    private synchronized void renew() {
        try {
            HttpsConfig found = shown.renewed();
            problem = "";
            if (!found.isSame(shown)) {
                reload(tls -> tls.setKeyStore(found.keys()));
                log.atInfo().addKeyValue("file", found.certificate()).log("the API uses the renewed certificate");
            }
            shown = found;
        } catch (InvalidConfiguration unfit) {
            String now = String.valueOf(unfit.getMessage());
            if (!now.equals(problem)) {
                log.atWarn()
                        .addKeyValue("cause", now)
                        .log("the renewed certificate cannot be used; the previous certificate remains in use");
                problem = now;
            }
        } catch (Exception unexpected) {
            throw new IllegalStateException("the certificate passed validation, but could not be loaded", unexpected);
        }
    }
}

package dev.lockstep.interfaces.cli.config;

import dev.lockstep.base.model.Address;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.interfaces.api.HttpsConfig;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// Options for access to the API from other machines.
final class HttpsOptions {
    private static final String ADDRESS_KEY = "https";
    private static final String CERTIFICATE_KEY = "https-certificate";
    private static final String KEY_KEY = "https-key";
    private static final Address EXAMPLE = new Address("0.0.0.0", 9443);

    @Option(
            names = "--https",
            description = "Address of dashboard and API for other machines, with TLS and credentials: HOST:PORT"
                    + " (default: disabled).")
    private @Nullable String address;

    @Option(names = "--https-certificate", description = "Certificate for --https: a PEM file with the chain.")
    private @Nullable String certificate;

    @Option(names = "--https-key", description = "Private key of the certificate: a PEM file (PKCS #8).")
    private @Nullable String key;

    /// By key of the configuration file; null for options that were not given.
    Map<String, @Nullable String> given() {
        Map<String, @Nullable String> values = new LinkedHashMap<>();
        values.put(ADDRESS_KEY, address);
        values.put(CERTIFICATE_KEY, certificate);
        values.put(KEY_KEY, key);
        return values;
    }

    /// The values to write to the configuration file.
    static Map<String, String> toKeep(Settings settings) throws InvalidConfiguration {
        Map<String, String> values = new LinkedHashMap<>();
        if (settings.has(ADDRESS_KEY)) {
            values.put(ADDRESS_KEY, settings.address(ADDRESS_KEY, EXAMPLE).toString());
            values.put(CERTIFICATE_KEY, file(settings, CERTIFICATE_KEY).toString());
            values.put(KEY_KEY, file(settings, KEY_KEY).toString());
        }
        return values;
    }

    /// @return null if other machines may not use the API
    static @Nullable HttpsConfig config(Settings settings) throws InvalidConfiguration {
        return settings.has(ADDRESS_KEY)
                ? HttpsConfig.of(
                        settings.address(ADDRESS_KEY, EXAMPLE),
                        file(settings, CERTIFICATE_KEY),
                        file(settings, KEY_KEY))
                : null;
    }

    private static Path file(Settings settings, String key) throws InvalidConfiguration {
        Path file = settings.file(key);
        if (file == null) {
            throw new InvalidConfiguration(
                    "https needs a certificate: set https-certificate and https-key, see docs/api.md");
        }
        return file;
    }
}

package dev.lockstep.interfaces.api.request;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/// The DNS names for which a certificate is valid, in lower case. A leading `*` stands for one label (RFC 6125).
public record CertificateNames(List<String> names) {
    /// The tag of `dNSName` in RFC 5280.
    private static final Integer DNS_NAME = 2;

    public static CertificateNames of(X509Certificate certificate) {
        try {
            return new CertificateNames(Stream.ofNullable(certificate.getSubjectAlternativeNames())
                    .flatMap(Collection::stream)
                    .filter(name -> DNS_NAME.equals(name.getFirst()))
                    .map(name -> String.valueOf(name.get(1)).toLowerCase(Locale.ROOT))
                    .toList());
        } catch (CertificateParsingException malformed) {
            return new CertificateNames(List.of());
        }
    }

    public boolean covers(String host) {
        String name = host.toLowerCase(Locale.ROOT);
        return names.contains(name) || names.contains(name.replaceFirst("^[^.]+\\.", "*."));
    }

    /// Chooses the name that most probably leads to a server: its address, a name that begins with the name of its
    /// node, or else the first name.
    public Optional<String> choose(String host, String node) {
        String label = node.toLowerCase(Locale.ROOT);
        List<String> exact =
                names.stream().map(name -> name.replace("*", label)).toList();
        return covers(host)
                ? Optional.of(host)
                : Stream.concat(exact.stream().filter(name -> (name + ".").startsWith(label + ".")), exact.stream())
                        .findFirst();
    }
}

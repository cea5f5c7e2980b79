package dev.lockstep.interfaces.cli.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class AuthoritiesTest {
    private static final String AUTHORITY = """
            -----BEGIN CERTIFICATE-----
            MIIBOjCB7aADAgECAhRk1h5zgl2NHqfmcDyL1LMPaWgnJzAFBgMrZXAwEjEQMA4G
            A1UEAwwHY29tcGFueTAgFw0yNzAxMDUxMjI5NDZaGA8yMTI2MTIxMjEyMjk0Nlow
            EjEQMA4GA1UEAwwHY29tcGFueTAqMAUGAytlcAMhAFQ2fgcTq2mveDPv8pfbInN9
            RUZ70VvHOH70u7rnxagAo1MwUTAdBgNVHQ4EFgQUPc2lE0YeVer2p97myeTded+6
            PmkwHwYDVR0jBBgwFoAUPc2lE0YeVer2p97myeTded+6PmkwDwYDVR0TAQH/BAUw
            AwEB/zAFBgMrZXADQQC1znXArREAvf5dD9WUNCqWAWOw82bWSe9ZC/iE1mIzQjNg
            kp7ZOGYzNenXfi5qtDiFWcQmvZKcrK7pDF0alvEB
            -----END CERTIFICATE-----
            """;

    @ParameterizedTest
    @ValueSource(strings = {"etc/ssl/certs/ca-certificates.crt", "etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem"})
    void authorityInTheBundleOfDebianOrFedoraIsTrusted(String bundle, @TempDir Path root) throws Exception {
        Files.createDirectories(root.resolve(bundle).getParent());
        Files.writeString(root.resolve(bundle), AUTHORITY);

        assertThat(Authorities.ofSystem(root, Map.of()).getAcceptedIssuers())
                .anyMatch(one -> one.getSubjectX500Principal().getName().equals("CN=company"));
    }
}

package dev.lockstep.interfaces.cli.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Retention;
import dev.lockstep.cli.Lockstep;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.interfaces.cli.text.Amount;
import dev.lockstep.interfaces.node.config.NodeConfig;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/// Tests the values that users write in `lockstep.toml` and in options. Each value is either accepted, or
/// rejected with a one-line message that says where the value is, what is wrong with it, and how to write it
/// correctly.
class SettingsTest {
    @TempDir
    private Path home;

    private Path file;
    private Path folder;

    @BeforeEach
    void prepare() throws IOException {
        file = home.resolve("lockstep.toml");
        folder = Files.createDirectory(home.resolve("B\u00fcro"));
    }

    @CommandLine.Command
    private record Holder(@CommandLine.Mixin NodeOptions options) {}

    private NodeConfig config(String... arguments) throws InvalidConfiguration {
        NodeOptions options = new NodeOptions();
        new CommandLine(new Holder(options)).parseArgs(arguments);
        NodeConfig config = options.configured(null);
        options.https();
        return config;
    }

    /// Writes a valid configuration file with one more line, and loads it.
    ///
    /// @param line the line to add; it replaces any existing line with the same key
    private NodeConfig withLine(String line) throws IOException, InvalidConfiguration {
        String key = line.substring(0, Math.max(0, line.indexOf(' ')));
        String right = right().lines()
                .filter(each -> !each.startsWith(key + " "))
                .reduce("", (all, each) -> all + each + "\n");
        Files.writeString(file, right + line + "\n");
        return config("--config", file.toString());
    }

    private String right() {
        return "# Gr\u00fc\u00dfe\nid = \"server1\"\nfolder = \"" + folder + "\"\nlisten = \"10.0.0.1:8001\"\n";
    }

    // --- encodings and line endings ---

    @ParameterizedTest
    @CsvSource({"UTF-8, ''", "UTF-8, \ufeff", "UTF-16LE, \ufeff", "UTF-16BE, \ufeff", "UTF-16LE, ''"})
    void configFileMayUseAnyCommonEncodingAndLineEnding(String charset, String mark) throws Exception {
        for (String lineEnd : new String[] {"\n", "\r\n", "\r"}) {
            Files.write(file, (mark + right()).replace("\n", lineEnd).getBytes(Charset.forName(charset)));
            NodeConfig config = config("--config", file.toString());
            assertThat(config.folder()).isEqualTo(folder);
            assertThat(config.address()).isEqualTo(new Address("10.0.0.1", 8001));
        }
        new ConfigFile(file, Map.of("id", "server2")).write();
        assertThat(config("--config", file.toString()).node().value()).isEqualTo("server2");
        assertThat(Files.readString(file)).startsWith("# Gr\u00fc\u00dfe\n");
    }

    /// If the file is not UTF-8, the intended path is uncertain, because the same bytes mean different letters in
    /// different code pages.
    @Test
    void latin1ConfigFileIsRejectedIfAValueIsNotAscii() throws Exception {
        Files.write(file, right().replace("B\u00fcro", "M\u00fcll").getBytes(StandardCharsets.ISO_8859_1));
        assertThatThrownBy(() -> config("--config", file.toString()))
                .isInstanceOf(InvalidConfiguration.class)
                .hasMessageContainingAll(file.toString(), "M\ufffdll", "save the file as UTF-8");
    }

    // --- accepted values ---

    @ParameterizedTest
    @CsvSource({
        "30d, 2592000",
        "30 days, 2592000",
        "30D, 2592000",
        "4w, 2419200",
        "12 h, 43200",
        "12 Hours, 43200",
        "1.5 h, 5400",
        "90m, 5400",
        "6 months, 15552000",
        "1y, 31536000"
    })
    void durationsAreParsedInCommonUnits(String text, long seconds) throws Exception {
        assertThat(withLine("history-age = \"" + text + "\"")
                        .tuned()
                        .retention()
                        .age())
                .isEqualTo(Duration.ofSeconds(seconds));
        assertThat(withLine("").tuned().retention().age()).isEqualTo(Duration.ofDays(30));
        assertThat(config("--config", file.toString(), "--history-age", text)
                        .tuned()
                        .retention()
                        .age())
                .isEqualTo(Duration.ofSeconds(seconds));
    }

    @Test
    void versionHistoryLimitsAcceptZeroDaysAndTheKeywordFolder() throws Exception {
        assertThat(withLine("history-age = \"0d\"").tuned().retention().age()).isEqualTo(Retention.UNLIMITED_AGE);
        assertThat(withLine("history-bytes = \"folder\"").tuned().retention()).isEqualTo(Retention.DEFAULT);
        assertThat(withLine("history-bytes = \"20G\"").tuned().retention().isAsFolder())
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "10G, 10737418240",
        "10 GB, 10737418240",
        "10GiB, 10737418240",
        "10g, 10737418240",
        "1t, 1099511627776",
        "1.5k, 1536",
        "'1,5k', 1536",
        "500 mb, 524288000",
        "4096, 4096",
        "4 096 B, 4096"
    })
    void sizesAreParsedInCommonUnits(String text, long bytes) throws Exception {
        assertThat(withLine("history-bytes = \"" + text + "\"")
                        .tuned()
                        .retention()
                        .bytesMax())
                .isEqualTo(bytes);
    }

    @Test
    void numbersAreAcceptedWithOrWithoutQuotes() throws Exception {
        assertThat(withLine("history-count = 7").tuned().retention().countMax()).isEqualTo(7);
        assertThat(withLine("history-count = \"100 000\"").tuned().retention()).isEqualTo(Retention.DEFAULT);
    }

    @Test
    void nodeIdAndLogFormatAreCaseInsensitive() throws Exception {
        assertThat(withLine("id = \"Server1\"").node().value()).isEqualTo("server1");
        assertThat(withLine("log-format = \"TEXT\"").node().value()).isEqualTo("server1");
    }

    @ParameterizedTest
    @CsvSource({"30, 30", "30s, 30", "2m, 120", "2 min, 120", "1h, 3600"})
    void timeoutsMayHaveUnits(String text, int seconds) throws Exception {
        assertThat(new Amount.Seconds().convert(text)).isEqualTo(seconds);
    }

    // --- rejected values ---

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "http = \"http://127.0.0.1:9001/\"|http in FILE|write it like 127.0.0.1:9001",
                "http = 9001|http in FILE|write it like 127.0.0.1:9001",
                "http = \":9002\"|http in FILE|write it like 127.0.0.1:9002",
                "http = \"localhost\"|http in FILE|write it like localhost:9001",
                "http = \"\"|http in FILE|write it like 127.0.0.1:9001",
                "listen = \"10.0.0.7\"|listen in FILE|write it like 10.0.0.7:8001",
                "listen = \"fe80::1\"|listen in FILE|write it like [fe80::1]:8001",
                "listen = \"10.0.0.7:80010\"|listen in FILE|write it like 10.0.0.1:8001",
                "https = \"https://web1\"|https in FILE|write it like web1:9443",
                "id = \"web1\"\\nid = \"web2\"|FILE, line 5|id previously defined at line 4",
                "https = \"0.0.0.0:9443\"\\nhttps-certificate = \"/no/file\"|https-certificate in FILE|there is no file /no/file",
                "https = \"0.0.0.0:9443\"|https|https-certificate",
                "id = \"web 1\"|id in FILE|such as server1",
                "history-age = 30|history-age in FILE|write it like 30d",
                "history-age = \"6M\"|minutes or months|6 months",
                "history-age = \"forever\"|history-age in FILE|write it like 30d",
                "history-bytes = \"10 files\"|history-bytes in FILE|500M, 10G or 1T",
                "history-bytes = \"1.500k\"|history-bytes in FILE|10G",
                "history-bytes = \"999999999999999T\"|history-bytes in FILE|too large",
                "history-count = \"1k\"|history-count in FILE|100000",
                "log-format = \"xml\"|log-format in FILE|write text or json",
                "folder = \"~/nowhere\"|folder in FILE|write it like HOME/nowhere",
                "folder = \"$HOME/nowhere\"|folder in FILE|write it like HOME/nowhere",
                "folder = \"${HOME}/nowhere\"|folder in FILE|write it like HOME/nowhere",
                "folder = \"~ann/nowhere\"|folder in FILE|write the absolute path",
                "folder = \"/srv/$DIR\"|folder in FILE|write the absolute path",
                "folder = \"no/where\"|folder in FILE|write the absolute path, such as /srv/shared",
                "folder = \"/no where \"|folder in FILE|write it like /no where",
                "state = \"~/nowhere\"|state in FILE|write it like HOME/nowhere",
                "folder = [\"/srv/shared\"]|folder is a list|folder = ",
                "folder = /srv/shared|FILE, line 4|folder = \"/srv/shared\"",
                "folder = \u201c/srv/shared\u201d|FILE, line 4|folder = \"/srv/shared\"",
                "folder: /srv/shared|FILE, line 5|folder = \"/srv/shared\"",
                "folder = \"/nowhere\u00a0\"|folder in FILE|a no-break space (U+00A0); write it like /nowhere",
                "foldr = \"/srv/shared\"|FILE: no such key: foldr|did you mean folder?",
                "HISTORY_AGE = \"3d\"|FILE: no such key: HISTORY_AGE|did you mean history-age?",
                "ID = \"web1\"|FILE: no such key: ID|did you mean id?",
            })
    void invalidSettingIsReportedWithLocationAndSuggestedFix(String line, String where, String right) {
        assertThatThrownBy(() -> withLine(line.replace("\\n", "\n")))
                .isInstanceOf(InvalidConfiguration.class)
                .hasMessageContainingAll(
                        where.replace("FILE", file.toString()), right.replace("HOME", System.getProperty("user.home")))
                .message()
                .doesNotContain("\n");
    }

    @ParameterizedTest
    @ValueSource(strings = {"--history-age=5", "--history-bytes=-1", "--http=9001", "--listen=x", "--folder=~/nowhere"})
    void errorForInvalidOptionStartsWithTheOptionName(String argument) throws Exception {
        withLine("");
        assertThatThrownBy(() -> config("--config", file.toString(), argument))
                .isInstanceOf(InvalidConfiguration.class)
                .hasMessageStartingWith(argument.substring(0, argument.indexOf('=')) + ": ");
    }

    @Test
    void errorForMissingListenAddressShowsAnExample() throws Exception {
        Files.writeString(file, "folder = \"" + folder + "\"\n");
        assertThatThrownBy(() -> config("--config", file.toString()))
                .hasMessageContainingAll(file.toString(), "listen = \"10.0.0.1:8001\"");
    }

    /// The service must be able to read a TLS key that root has created and that only root may read.
    @Test
    void serviceCanReadARootOnlyTlsKey() throws Exception {
        assumeTrue(System.getProperty("user.name").equals("root"), "only root can grant capabilities");
        Path closed = Files.writeString(home.resolve("web.key"), "no certificate");
        Files.setPosixFilePermissions(closed, PosixFilePermissions.fromString("rw-------"));
        withLine("");
        Process service = new ProcessBuilder(
                        "setpriv",
                        "--reuid=nobody",
                        "--clear-groups",
                        "--inh-caps=+dac_override",
                        "--ambient-caps=+dac_override",
                        Path.of(System.getProperty("java.home"), "bin/java").toString(),
                        "--enable-native-access=ALL-UNNAMED",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Lockstep.class.getName(),
                        "config",
                        "check",
                        "--config=" + file,
                        "--https=0.0.0.0:9443",
                        "--https-certificate=" + closed,
                        "--https-key=" + closed)
                .redirectErrorStream(true)
                .start();
        assertThat(new String(service.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                .contains(closed + " cannot be used")
                .doesNotContain("cannot be read");
    }
}

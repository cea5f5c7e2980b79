package dev.lockstep.interfaces.cli.config;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Retention;
import dev.lockstep.base.model.naming.AttributeSelection;
import dev.lockstep.cluster.members.OwnAddress;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.interfaces.cli.config.Setting.TakesEffect;
import dev.lockstep.interfaces.cli.text.Amount;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.node.config.RateLimits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// The table of all settings of a node. The keys of the configuration file, the environment variables, the
/// command-line options with their help, the list of reloadable settings, docs/settings.md and the comments in a
/// new configuration file all come from this table.
///
/// To add a setting:
///
/// 1. Add a constant below, and add it to [#ALL].
/// 2. Choose when a change takes effect, and wire the value as the matching paragraph below describes. In all
///    three cases, `settings.get(SETTING)` reads the value.
/// 3. Run `./test GeneratedTextsTest`. It fails until the generated files are up to date, and prints the commands
///    that regenerate the manual pages and the packaged configuration file.
///
/// For a setting that needs a restart, choose [TakesEffect#ON_RESTART]. Read the value in [NodeOptions], and pass
/// it to the node in `NodeConfig`. If the value is a path, also add it to `NodeOptions.resolved`, so that `init`
/// and `join` save the absolute path.
///
/// For a setting that can change while the node runs, normally choose [TakesEffect#ON_RELOAD]. The administrator
/// triggers the reload with `lockstep reload` (or `systemctl reload lockstep`). Add a component to
/// `Tuning.Values`. Fill the component in [ReloadableSettings#values(Settings)], and give it a default in the
/// constructor of `Tuning.Fixed`. The node must call `NodeConfig.tuned()` each time it needs the value.
///
/// Choose [TakesEffect#ON_SAVE] if a change should apply as soon as the file is saved, without a command. Do so
/// only if a half-typed value cannot cause lasting harm. The two rate limits qualify, but a history limit does
/// not, because it deletes old versions. The constant alone does not make the node watch the file.
/// `NodeLinks.round()` polls [ReloadableSettings#rates()], and that method reads the file again whenever its
/// mtime has changed. To use this mechanism, add a component to `RateLimits`, and give it a default in
/// `RateLimits.NONE`. Fill the component in [ReloadableSettings#limits(Settings)], and apply it in
/// `NodeLinks.round()`. `lockstep reload` applies `ON_SAVE` settings, too.
public final class SettingsTable {
    static final Address LOCAL_API = new Address("127.0.0.1", 9001);
    private static final Address PUBLIC_API = new Address("0.0.0.0", 9443);
    private static final String AS_LARGE_AS_FOLDER = "folder";

    public static final Setting<NodeId> ID = Setting.withExample(
            "id",
            TakesEffect.ON_RESTART,
            "server1",
            value -> value.parse(NodeId::typed),
            "Name of the node in its cluster. The default is the host name.");

    public static final Setting<Optional<Path>> FOLDER = Setting.withExample(
            "folder", TakesEffect.ON_RESTART, "/srv/shared", SettingValue::path, "The directory to replicate.");

    public static final Setting<Optional<Path>> STATE = Setting.withExample(
            "state",
            TakesEffect.ON_RESTART,
            "/srv/.lockstep/shared",
            SettingValue::path,
            "The private state directory of the node. The default is .lockstep/NAME next to the folder,"
                    + " where NAME is the name of the folder. If that directory cannot be created, the default is"
                    + " /var/lib/lockstep/NAME for root and ~/.local/state/lockstep/NAME for other users.");

    static final Setting<Address> LISTEN = Setting.withExample(
            "listen",
            TakesEffect.ON_RESTART,
            "10.0.0.1:8001",
            value -> value.address(OwnAddress.EXAMPLE),
            "The address (HOST:PORT) on which this node accepts connections from the other nodes.");

    static final Setting<Address> ADVERTISE = Setting.withExample(
            "advertise",
            TakesEffect.ON_RESTART,
            "203.0.113.7:8001",
            value -> value.address(OwnAddress.EXAMPLE),
            "The address (HOST:PORT) that the other nodes connect to. Set it only if that address differs from the"
                    + " listen address, for example behind NAT. See docs/offices.md.");

    static final Setting<Optional<Path>> SECRET_FILE = Setting.withExample(
            "secret-file",
            TakesEffect.ON_RESTART,
            "/etc/lockstep/secret",
            SettingValue::path,
            "The file with the shared secret. Machines that know the secret can join with `lockstep up`,"
                    + " without an invitation. See docs/up.md.");

    static final Setting<Address> HTTP = Setting.withDefault(
            "http",
            TakesEffect.ON_RESTART,
            LOCAL_API.toString(),
            value -> value.address(LOCAL_API),
            "The address of the API for commands and programs on this machine. It must be a loopback address.");

    static final Setting<Duration> HISTORY_AGE = Setting.withDefault(
            "history-age",
            TakesEffect.ON_RELOAD,
            "30d",
            SettingsTable::duration,
            "How long old versions are kept: a number followed by m, h, d or w. 0d keeps them"
                    + " indefinitely. Old versions are pruned earlier if they exceed history-bytes or history-count,"
                    + " or if the disk is low on free space.");

    static final Setting<OptionalLong> HISTORY_BYTES = Setting.withDefault(
            "history-bytes",
            TakesEffect.ON_RELOAD,
            AS_LARGE_AS_FOLDER,
            value -> value.parse(SettingsTable::historyBytes),
            "The maximum total size of the old versions on this node: a number followed by K, M, G or T. The value"
                    + " \"folder\" means 10G plus the peak size of the folder during the history-age period.");

    static final Setting<Long> HISTORY_COUNT = Setting.withDefault(
            "history-count",
            TakesEffect.ON_RELOAD,
            Integer.toString(Retention.COUNT_FLOOR),
            value -> value.parse(Amount::count),
            "The maximum number of old versions on this node. The default limit grows with the folder: it is 100000"
                    + " plus the peak number of files and directories during the history-age period.");

    static final Setting<Duration> CHECK_EVERY = Setting.withDefault(
            "check-every",
            TakesEffect.ON_RELOAD,
            "30d",
            SettingsTable::duration,
            "How often the node checks its files and old versions for disk corruption: a number followed by h, d or w."
                    + " The check slowly reads all data in the background. 0d disables the check.");

    static final Setting<Duration> UNDONE_AGE = Setting.withDefault(
            "undone-age",
            TakesEffect.ON_RELOAD,
            "0d",
            SettingsTable::duration,
            "A read-only node (a reader) reverts local changes, and saves a copy of each changed file. This setting is"
                    + " how long those copies are kept: a number followed by m, h, d or w. 0d keeps the copies until"
                    + " you delete them. See docs/readers.md.");

    static final Setting<Boolean> OWNERS = Setting.withDefault(
            "owners",
            TakesEffect.ON_RESTART,
            OwnerKinds.NAMES,
            value -> value.parse(OwnerKinds::isNumbers),
            "How file owners are replicated: \"names\" or \"numbers\". The value \"numbers\" permanently switches the"
                    + " whole cluster to numeric user and group IDs, also for files that root owns. See"
                    + " docs/owner.md.");

    static final Setting<AttributeSelection> EXTENDED_ATTRIBUTES = Setting.withDefault(
            "extended-attributes",
            TakesEffect.ON_RESTART,
            AttributeSelection.NONE.text(),
            value -> value.parse(SettingsTable::attributeSelection),
            "Which extended attributes are replicated: \"none\", \"user\" (the namespace user, in which Samba stores"
                    + " streams and DOS attributes) or \"user,security.NTACL\" (also Windows permissions). The value"
                    + " applies to the whole cluster, and cannot be reverted. See docs/samba.md.");

    static final Setting<Long> DATABASE_RATE = Setting.withDefault(
            "database-rate",
            TakesEffect.ON_RELOAD,
            "1MB",
            value -> value.parse(SettingsTable::rate),
            "How much the SQLite databases that are written on this node may make each other server write to disk per"
                    + " second. A higher rate keeps their copies more recent. 0 means no limit.");

    static final Setting<Long> SEND_RATE = Setting.withDefault(
            "send-rate",
            TakesEffect.ON_SAVE,
            "0",
            value -> value.parse(SettingsTable::rate),
            "The bandwidth limit for file data that this node sends over WAN links, such as 8Mbit or 1MB."
                    + " The rate is per second. 0 means no limit.");

    static final Setting<Long> RECEIVE_RATE = Setting.withDefault(
            "receive-rate",
            TakesEffect.ON_SAVE,
            "0",
            value -> value.parse(SettingsTable::rate),
            "The bandwidth limit for file data that this node receives over WAN links, such as 8Mbit or"
                    + " 1MB. The rate is per second. 0 means no limit.");

    static final Setting<Address> HTTPS = Setting.withExample(
            "https",
            TakesEffect.ON_RESTART,
            PUBLIC_API.toString(),
            value -> value.address(PUBLIC_API),
            "The address (HOST:PORT) on which other machines can use the dashboard and the API, with TLS"
                    + " and credentials. This is disabled by default. See docs/api.md.");

    static final Setting<Optional<Path>> HTTPS_CERTIFICATE = Setting.withExample(
            "https-certificate",
            TakesEffect.ON_RESTART,
            "/etc/lockstep/web.crt",
            SettingValue::readableFile,
            "The PEM file with the certificate chain for the https address.");

    static final Setting<Optional<Path>> HTTPS_KEY = Setting.withExample(
            "https-key",
            TakesEffect.ON_RESTART,
            "/etc/lockstep/web.key",
            SettingValue::readableFile,
            "The PEM file (PKCS #8) with the private key of the https certificate.");

    static final Setting<String> LOG_FORMAT = Setting.withDefault(
            "log-format",
            TakesEffect.ON_RESTART,
            LogFormat.TEXT,
            value -> value.parse(LogFormat::parse),
            "The format of the log messages of the node: text or json.");

    /// All settings, in the order in which they are listed to users.
    static final List<Setting<?>> ALL = List.of(
            ID,
            FOLDER,
            STATE,
            LISTEN,
            ADVERTISE,
            SECRET_FILE,
            HTTP,
            HISTORY_AGE,
            HISTORY_BYTES,
            HISTORY_COUNT,
            CHECK_EVERY,
            UNDONE_AGE,
            DATABASE_RATE,
            OWNERS,
            EXTENDED_ATTRIBUTES,
            SEND_RATE,
            RECEIVE_RATE,
            HTTPS,
            HTTPS_CERTIFICATE,
            HTTPS_KEY,
            LOG_FORMAT);

    /// The settings that identify a node or its addresses. No two nodes on one machine can share their values.
    static final List<Setting<?>> OF_ONE_NODE = List.of(ID, FOLDER, STATE, LISTEN, ADVERTISE, HTTP, HTTPS);

    static final List<String> KEYS = ALL.stream().map(Setting::key).toList();

    private SettingsTable() {}

    private static Duration duration(SettingValue value) throws InvalidConfiguration {
        return Duration.ofSeconds(value.parse(text -> Amount.seconds(text, 0)));
    }

    /// Parses the size limit of the history. Returns an empty result if the limit depends on the size of the
    /// folder.
    private static OptionalLong historyBytes(String text) {
        return text.strip().equalsIgnoreCase(AS_LARGE_AS_FOLDER)
                ? OptionalLong.empty()
                : OptionalLong.of(Amount.bytes(text, 1));
    }

    private static AttributeSelection attributeSelection(String text) {
        return AttributeSelection.parse(text)
                .orElseThrow(() -> new IllegalArgumentException(
                        "extended-attributes must be \"none\", \"user\" or \"user,security.NTACL\", not " + text));
    }

    private static long rate(String text) {
        long rate = Amount.rate(text);
        if (rate > 0 && rate < RateLimits.BYTES_PER_SECOND_MIN) {
            throw new IllegalArgumentException(
                    "the rate " + text + " is too low; the minimum is 128kbit, and 0 means no limit");
        }
        return rate;
    }
}

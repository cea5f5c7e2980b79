package dev.lockstep.interfaces.cli.config;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.members.Identity;
import dev.lockstep.cluster.members.OwnAddress;
import dev.lockstep.cluster.members.Peers;
import dev.lockstep.cluster.members.setup.Secret;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.disk.state.Machine;
import dev.lockstep.disk.state.NodeHome;
import dev.lockstep.disk.state.PortCheck;
import dev.lockstep.disk.state.PortPurpose;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.interfaces.api.HttpsConfig;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.node.config.NodeConfig;
import dev.lockstep.interfaces.node.config.Tuning;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// The settings of a node. Options take precedence over the environment, and the environment over the
/// configuration file.
public final class NodeOptions {
    private static final Address USUAL_HTTP = new Address("127.0.0.1", 9001);

    @Option(
            names = "--config",
            description = "Configuration file (default: /etc/lockstep/lockstep.toml for root, else the user's own).")
    private @Nullable Path config;

    @Option(names = "--id", description = "Name of this node (default: the name of this machine).")
    private @Nullable String id;

    @Option(names = "--folder", description = "The directory to replicate.")
    private @Nullable String folder;

    @Option(
            names = "--state",
            description = "Private directory (default: .lockstep/NAME beside the folder, or if that cannot be made,"
                    + " lockstep/NAME in /var/lib or ~/.local/state).")
    private @Nullable String state;

    @Option(names = "--listen", description = "Address at which the other servers reach this one: HOST:PORT.")
    private @Nullable String listen;

    @Option(
            names = "--advertise",
            description =
                    "Address at which they reach it if that is not its own, as behind a forwarded port: HOST:PORT.")
    private @Nullable String advertise;

    @Option(
            names = "--secret-file",
            description = "File with the secret by which `lockstep up` makes further machines members.")
    private @Nullable String secretFile;

    @Option(names = "--http", description = "Address of the API on this machine (default: 127.0.0.1:9001).")
    private @Nullable String http;

    @Option(names = "--log-format", description = "Format of the node's log: text or json (default: text).")
    private @Nullable String logFormat;

    @Option(
            names = "--check-every",
            description = "How often this node reads all its contents again to find those that its disk has damaged: a"
                    + " number with h, d or w (default: " + ReloadableSettings.CHECK_EVERY
                    + "; 0d: it does not check itself).")
    private @Nullable String checkEvery;

    @Option(
            names = "--undone-age",
            description = "How long the copies of files that this node has undone are kept: a number with m, h, d or w"
                    + " (default: " + ReloadableSettings.UNDONE_AGE + ", until you delete them).")
    private @Nullable String undoneAge;

    @Option(
            names = "--owners",
            description = "numbers: ask the cluster to replicate owners by number, root included, for good (default:"
                    + " names, which asks for nothing).")
    private @Nullable String owners;

    @Mixin
    private HistoryOptions history = new HistoryOptions();

    @Mixin
    private HttpsOptions https = new HttpsOptions();

    @Mixin
    private RateOptions rates = new RateOptions();

    private Settings settings = new Settings();
    private boolean isFileAlone;
    /// The configuration file before [#keep]; null if there was none.
    private byte @Nullable [] before;

    /// Equivalent to the option `--config` alone.
    public static NodeOptions of(Path config) {
        NodeOptions options = new NodeOptions();
        options.config = config;
        return options;
    }

    /// For a further folder: the environment is that of the first one.
    public static NodeOptions further(Path config) {
        NodeOptions options = of(config);
        options.isFileAlone = true;
        return options;
    }

    public Path file() {
        return config == null ? ConfigFile.usual() : config;
    }

    /// The configuration of an existing node. Only clusters on one machine need no configuration file.
    public NodeConfig configured(@Nullable String peers) throws InvalidConfiguration {
        if (peers == null && config == null && folder != null && listen == null && !Files.exists(file())) {
            throw Peers.noneGiven();
        }
        settings = new Settings();
        boolean isLocal = peers != null;
        if (!isLocal || config != null) {
            addKept();
        }
        addOptions();
        NodeHome home = home();
        if (isLocal) {
            Peers all = Peers.parse(peers);
            Address api = http == null ? new Address("127.0.0.1", 0) : http();
            return withOwners(new NodeConfig(home.node(), home.folder(), home.state(), all, api))
                    .tunedBy(new Tuning.Fixed(ReloadableSettings.values(settings)));
        }
        if (!settings.has(ConfigFile.LISTEN)) {
            throw new InvalidConfiguration("no address is named at which the other servers reach this one: write listen"
                    + " = \"" + OwnAddress.EXAMPLE + "\" into " + file() + ", or --listen " + OwnAddress.EXAMPLE);
        }
        Address own = settings.address(ConfigFile.LISTEN, OwnAddress.EXAMPLE);
        return member(home, own, http(), new ReloadableSettings(settings, file(), () -> readAgain(given())));
    }

    private NodeConfig member(NodeHome home, Address own, Address api, Tuning tuning) throws InvalidConfiguration {
        return withOwners(new NodeConfig(home, own, api, tuning))
                .advertising(settings.address(ConfigFile.ADVERTISE, own))
                .admittingBy(Optional.ofNullable(settings.path(ConfigFile.SECRET_FILE))
                        .map(Secret::new));
    }

    /// @param fixed the options that stay whatever the file says later
    private Settings readAgain(Map<String, @Nullable String> fixed) throws InvalidConfiguration {
        Settings now = new Settings();
        now.add(ConfigFile.read(file()));
        if (!isFileAlone) {
            now.addEnvironment();
        }
        now.addOptions(fixed);
        return now;
    }

    /// Adds the environment and the configuration file, which may be missing if the other settings are sufficient.
    private void addKept() throws InvalidConfiguration {
        Map<String, String> given = ConfigFile.environment();
        boolean isWhole = (folder != null || given.containsKey(ConfigFile.FOLDER))
                && (listen != null || given.containsKey(ConfigFile.LISTEN));
        if (config != null || !isWhole || Files.exists(file())) {
            settings.add(ConfigFile.read(file()));
        }
        if (!isFileAlone) {
            settings.addEnvironment();
        }
    }

    private void addOptions() throws InvalidConfiguration {
        settings.addOptions(given());
        LogFormat.choose(settings.get(ConfigFile.LOG_FORMAT, LogFormat.TEXT, LogFormat::parse));
    }

    /// By key of the configuration file; null for options that were not given.
    private Map<String, @Nullable String> given() {
        Map<String, @Nullable String> given = new LinkedHashMap<>();
        given.put(ConfigFile.ID, id);
        given.put(ConfigFile.FOLDER, folder);
        given.put(ConfigFile.STATE, state);
        given.put(ConfigFile.LISTEN, listen);
        given.put(ConfigFile.ADVERTISE, advertise);
        given.put(ConfigFile.SECRET_FILE, secretFile);
        given.put(ConfigFile.HTTP, http);
        given.put(ConfigFile.LOG_FORMAT, logFormat);
        given.put(ConfigFile.CHECK_EVERY, checkEvery);
        given.put(ConfigFile.UNDONE_AGE, undoneAge);
        given.put(ConfigFile.OWNERS, owners);
        given.putAll(history.given());
        given.putAll(https.given());
        given.putAll(rates.given());
        return given;
    }

    private NodeConfig withOwners(NodeConfig node) throws InvalidConfiguration {
        return node.askingForOwnerNumbers(settings.get(ConfigFile.OWNERS, OwnerKinds.NAMES, OwnerKinds::isNumbers));
    }

    /// @return null if other machines may not use the API
    public @Nullable HttpsConfig https() throws InvalidConfiguration {
        return HttpsOptions.config(settings);
    }

    /// For a new witness, whose folder is a private directory that stays empty.
    public void withoutFolder() throws IOException, InvalidConfiguration {
        if (folder == null && !ConfigFile.environment().containsKey(ConfigFile.FOLDER)) {
            folder = state == null
                    ? Files.createDirectories(NodeConfig.apart().resolve("lockstep"))
                            .resolve("witness")
                            .toString()
                    : Path.of(state).toAbsolutePath().normalize() + ".empty";
        }
    }

    /// Finds an address.
    @FunctionalInterface
    public interface Finder {
        Address find() throws InvalidConfiguration;
    }

    /// The configuration of a new node. On a machine that has a folder already, it is that of a further one. If the
    /// folder's node is set up already, the settings that are not given stay as they are.
    ///
    /// @param own finds the address for the other servers if none is given
    public NodeConfig fresh(Finder own) throws InvalidConfiguration, IOException {
        settings.addEnvironment();
        addOptions();
        NodeHome home = home();
        Path first = ConfigFile.usual();
        if (this.config == null) {
            this.config = Folders.fileFor(home.folder(), first);
        }
        requireOwnFile(home);
        if (isSetUp()) {
            settings.add(ConfigFile.read(file()));
            settings.addEnvironment();
            addOptions();
            home = home();
        }
        boolean isFurther = Folders.isFurther(file(), first);
        Address listen = namedAddress(own);
        if (isFurther && !isAddressNamed()) {
            listen = Folders.free(listen, ConfigFile.LISTEN, file(), first);
        }
        Address api = isFurther && !settings.has(ConfigFile.HTTP)
                ? Folders.free(USUAL_HTTP, ConfigFile.HTTP, file(), first)
                : http();
        NodeConfig config = member(home, listen, api, new Tuning.Fixed(ReloadableSettings.values(settings)));
        var _ = RateOptions.limits(settings);
        config.check(Machine.real());
        Optional<Secret> secret = config.secret();
        // Containers and Ansible run `up` at each start, and 1.0.0 has made members whose file has only comments.
        if (secret.isPresent()
                && !(secret.get().hasOnlyComments()
                        && Identity.read(config.state()).isPresent())) {
            secret.get().require();
        }
        return config;
    }

    /// The configuration of a node that [#fresh] has set up. It follows the file, which has the options by now.
    public NodeConfig following(NodeConfig used) throws InvalidConfiguration {
        return used.tunedBy(new ReloadableSettings(readAgain(Map.of()), file(), () -> readAgain(Map.of())));
    }

    /// Whether the configuration file is that of a member.
    private boolean isSetUp() throws InvalidConfiguration, IOException {
        if (!Files.exists(file()) || ConfigFile.read(file()).get(ConfigFile.FOLDER) == null) {
            return false;
        }
        NodeOptions kept = new NodeOptions();
        kept.settings.add(ConfigFile.read(file()));
        return Identity.read(kept.home().state()).isPresent();
    }

    private Address namedAddress(Finder otherwise) throws InvalidConfiguration {
        if (settings.has(ConfigFile.LISTEN)) {
            return settings.address(ConfigFile.LISTEN, OwnAddress.EXAMPLE);
        }
        return settings.has(ConfigFile.ADVERTISE)
                ? OwnAddress.everywhere(settings.address(ConfigFile.ADVERTISE, OwnAddress.EXAMPLE)
                        .port())
                : otherwise.find();
    }

    public boolean isAddressNamed() {
        return settings.has(ConfigFile.LISTEN) || settings.has(ConfigFile.ADVERTISE);
    }

    /// @throws StartRefused if the node could not start: a port is in use, or the service may not write to a directory
    public void requireStartable(NodeConfig config) throws StartRefused, IOException, InterruptedException {
        if (InstalledService.runs(file())) {
            InstalledService.requireWritable(config);
        }
        PortCheck.requireFree(PortPurpose.RAFT, config.bound());
        PortCheck.requireFree(PortPurpose.HTTP, config.http());
        HttpsConfig others = https();
        if (others != null) {
            PortCheck.requireFree(PortPurpose.HTTPS, others.address());
        }
    }

    /// Prevents overwriting the configuration of another node on this machine.
    private void requireOwnFile(NodeHome home) throws InvalidConfiguration {
        String other = Files.exists(file()) ? ConfigFile.read(file()).get(ConfigFile.FOLDER) : null;
        if (other != null && !Path.of(other).equals(home.folder())) {
            throw new InvalidConfiguration(file() + " is the configuration of the node with the folder " + other
                    + ": name another file with --config, or remove that one");
        }
    }

    /// Founds a cluster or joins one.
    @FunctionalInterface
    public interface SettingUp {
        void run() throws StartRefused, IOException, InterruptedException;
    }

    /// Writes the configuration file and sets the node up. If that fails, the file is restored.
    public void keep(NodeConfig used, SettingUp setUp) throws StartRefused, IOException, InterruptedException {
        before = Files.exists(file()) ? Files.readAllBytes(file()) : null;
        boolean isSetUp = false;
        try {
            boolean _ = toKeep(used).write();
            setUp.run();
            isSetUp = true;
        } finally {
            if (!isSetUp) {
                takeBack();
            }
        }
    }

    /// Restores the configuration file as it was before [#keep].
    public void takeBack() throws IOException {
        if (before == null) {
            Files.deleteIfExists(file());
        } else {
            ConfigFile.store(file(), Bytes.wrap(before));
        }
    }

    /// The configuration file for later starts.
    public ConfigFile toKeep(NodeConfig used) throws InvalidConfiguration {
        Map<String, String> values = new LinkedHashMap<>();
        values.put(ConfigFile.ID, used.node().value());
        values.put(ConfigFile.FOLDER, used.folder().toString());
        values.put(ConfigFile.STATE, used.state().toString());
        values.put(ConfigFile.LISTEN, used.listen().toString());
        if (!used.address().equals(used.listen())) {
            values.put(ConfigFile.ADVERTISE, used.address().toString());
        }
        used.secret()
                .ifPresent(secret ->
                        values.put(ConfigFile.SECRET_FILE, secret.file().toString()));
        values.put(ConfigFile.HTTP, used.http().toString());
        values.putAll(settings.texts(HistoryOptions.KEYS));
        values.putAll(settings.texts(List.of(ConfigFile.CHECK_EVERY, ConfigFile.UNDONE_AGE, ConfigFile.OWNERS)));
        values.putAll(settings.texts(RateOptions.KEYS));
        values.putAll(HttpsOptions.toKeep(settings));
        String format = settings.get(ConfigFile.LOG_FORMAT, LogFormat.TEXT, LogFormat::parse);
        if (!format.equals(LogFormat.TEXT)) {
            values.put(ConfigFile.LOG_FORMAT, format);
        }
        return new ConfigFile(file(), values);
    }

    /// The settings of a file alone, without options and environment.
    public static NodeOptions ofFile(Path config) throws InvalidConfiguration {
        NodeOptions options = new NodeOptions();
        options.settings.add(ConfigFile.read(config));
        return options;
    }

    public Address http() throws InvalidConfiguration {
        return settings.address(ConfigFile.HTTP, USUAL_HTTP);
    }

    public NodeHome home() throws InvalidConfiguration {
        Path path = settings.path(ConfigFile.FOLDER);
        if (path == null) {
            throw new InvalidConfiguration(
                    "no folder is named: --folder DIR, or folder = \"/srv/shared\" in " + file());
        }
        Path beside = settings.path(ConfigFile.STATE);
        return new NodeHome(
                settings.get(ConfigFile.ID, hostName(), NodeId::typed),
                path,
                beside == null ? NodeConfig.defaultState(path) : beside);
    }

    /// Reads the name from the kernel, so that it does not have to be resolvable.
    private static String hostName() throws InvalidConfiguration {
        try {
            return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
        } catch (IOException nameless) {
            throw new InvalidConfiguration("this machine tells no name: name the node with --id");
        }
    }
}

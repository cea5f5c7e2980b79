package dev.lockstep.interfaces.cli.config;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.cluster.members.Identity;
import dev.lockstep.cluster.members.OwnAddress;
import dev.lockstep.cluster.members.Peers;
import dev.lockstep.cluster.members.setup.Secret;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.disk.state.Machine;
import dev.lockstep.disk.state.NodeHome;
import dev.lockstep.disk.state.PortHolder;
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
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/// Collects the settings of a node and turns them into a [NodeConfig]. Command-line options take precedence over
/// environment variables, and environment variables take precedence over the configuration file.
public final class NodeOptions {
    @Option(
            names = "--config",
            description = "The configuration file. Default: /etc/lockstep/lockstep.toml for root,"
                    + " and ~/.config/lockstep/lockstep.toml for other users.")
    private @Nullable Path config;

    private final SettingOptions options = new SettingOptions();
    private Settings settings = new Settings();
    private boolean isFileAlone;
    /// The bytes of the configuration file before [#keep] changed it, or null if the file did not exist.
    private byte @Nullable [] before;

    @Spec
    void addOptionsTo(CommandSpec command) {
        options.addTo(command, SettingsTable.ALL);
    }

    public static NodeOptions of(Path config) {
        NodeOptions named = new NodeOptions();
        named.config = config;
        return named;
    }

    /// Returns the options for an additional folder. Environment variables are ignored, because they apply only
    /// to the first folder.
    public static NodeOptions further(Path config) {
        NodeOptions options = of(config);
        options.isFileAlone = true;
        return options;
    }

    public Path file() {
        return config == null ? ConfigFile.usual() : config;
    }

    /// Returns the configuration of an existing node. This needs a configuration file, except in two cases. In
    /// the first case, `peers` lists the nodes of a single-machine cluster. In the second case, options or
    /// environment variables give the folder and the listen address.
    public NodeConfig configured(@Nullable String peers) throws InvalidConfiguration {
        if (peers == null
                && config == null
                && options.has(SettingsTable.FOLDER)
                && !options.has(SettingsTable.LISTEN)
                && !Files.exists(file())) {
            throw Peers.noneGiven();
        }
        settings = new Settings();
        boolean isLocal = peers != null;
        if (!isLocal || config != null) {
            addKept();
        } else {
            settings.addSharedEnvironment();
        }
        addOptions();
        NodeHome home = home();
        if (isLocal) {
            Peers all = Peers.parse(peers);
            Address api = options.has(SettingsTable.HTTP) ? http() : new Address("127.0.0.1", 0);
            return withClusterOptions(new NodeConfig(home.node(), home.folder(), home.state(), all, api))
                    .tunedBy(new Tuning.Fixed(ReloadableSettings.values(settings)));
        }
        if (!settings.has(SettingsTable.LISTEN)) {
            throw new InvalidConfiguration("no listen address is configured. Add listen = \"" + OwnAddress.EXAMPLE
                    + "\" to " + file() + ", or pass --listen " + OwnAddress.EXAMPLE);
        }
        Address own = settings.get(SettingsTable.LISTEN);
        return member(home, own, http(), new ReloadableSettings(settings, file(), () -> readAgain(options.given())));
    }

    private NodeConfig member(NodeHome home, Address own, Address api, Tuning tuning) throws InvalidConfiguration {
        return withClusterOptions(new NodeConfig(home, own, api, tuning))
                .advertising(settings.get(SettingsTable.ADVERTISE, own.toString()))
                .admittingBy(settings.get(SettingsTable.SECRET_FILE).map(Secret::new));
    }

    /// Reads the configuration file and the environment again.
    ///
    /// @param fixed the command-line options, which continue to override the file
    private Settings readAgain(Map<Setting<?>, String> fixed) throws InvalidConfiguration {
        Settings now = new Settings();
        now.add(ConfigFile.read(file()));
        if (!isFileAlone) {
            now.addEnvironment();
        }
        now.addOptions(fixed);
        return now;
    }

    /// Adds the settings from the configuration file and the environment. The file may be missing if the options
    /// and the environment already give all required settings.
    private void addKept() throws InvalidConfiguration {
        boolean isWhole = isGivenWithoutFile(SettingsTable.FOLDER) && isGivenWithoutFile(SettingsTable.LISTEN);
        if (config != null || !isWhole || Files.exists(file())) {
            settings.add(ConfigFile.read(file()));
        }
        if (!isFileAlone) {
            settings.addEnvironment();
        }
    }

    private boolean isGivenWithoutFile(Setting<?> setting) {
        return options.has(setting) || System.getenv(setting.variable()) != null;
    }

    private void addOptions() throws InvalidConfiguration {
        settings.addOptions(options.given());
        LogFormat.choose(settings.get(SettingsTable.LOG_FORMAT));
    }

    private NodeConfig withClusterOptions(NodeConfig node) throws InvalidConfiguration {
        return node.askingForOwnerNumbers(settings.get(SettingsTable.OWNERS))
                .askingFor(settings.get(SettingsTable.EXTENDED_ATTRIBUTES));
    }

    /// Returns the HTTPS settings, or null if the API is not exposed to other machines.
    public @Nullable HttpsConfig https() throws InvalidConfiguration {
        return settings.has(SettingsTable.HTTPS)
                ? HttpsConfig.of(
                        settings.get(SettingsTable.HTTPS),
                        tlsFile(SettingsTable.HTTPS_CERTIFICATE),
                        tlsFile(SettingsTable.HTTPS_KEY))
                : null;
    }

    private Path tlsFile(Setting<Optional<Path>> setting) throws InvalidConfiguration {
        return settings.get(setting)
                .orElseThrow(() -> new InvalidConfiguration(
                        "https needs a certificate: set https-certificate and https-key; see docs/api.md"));
    }

    /// Chooses a folder for a new witness, unless the user has given a folder. A witness is a node that votes but
    /// stores no files, so its folder is a private directory that stays empty.
    public void withoutFolder() throws IOException, InvalidConfiguration {
        if (!isGivenWithoutFile(SettingsTable.FOLDER)) {
            String state = options.given().get(SettingsTable.STATE);
            String folder = state == null
                    ? Files.createDirectories(NodeConfig.apart().resolve("lockstep"))
                            .resolve("witness")
                            .toString()
                    : Path.of(state).toAbsolutePath().normalize() + ".empty";
            options.put(SettingsTable.FOLDER, folder);
        }
    }

    /// Finds the address of this node if the user has not configured one.
    @FunctionalInterface
    public interface Finder {
        Address find() throws InvalidConfiguration;
    }

    /// Returns the configuration of a new node. If the machine already has a folder, the new node is set up as an
    /// additional folder. If this folder was set up before, its saved settings are kept unless the user overrides
    /// them.
    ///
    /// @param own detects this node's network address if the user has configured none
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
            listen = Folders.free(listen, SettingsTable.LISTEN, file(), first);
        }
        Address api = isFurther && !settings.has(SettingsTable.HTTP)
                ? Folders.free(SettingsTable.LOCAL_API, SettingsTable.HTTP, file(), first)
                : http();
        NodeConfig config = member(home, listen, api, new Tuning.Fixed(ReloadableSettings.values(settings)));
        var _ = ReloadableSettings.limits(settings);
        config.check(Machine.real());
        Optional<Secret> secret = config.secret();
        // A secret file that contains only comments is normally rejected, but release 1.0.0 accepted it. An
        // existing member must keep accepting it, because containers and Ansible run `lockstep up` at every
        // start.
        if (secret.isPresent()
                && !(secret.get().hasOnlyComments()
                        && Identity.read(config.state()).isPresent())) {
            secret.get().require();
        }
        return config;
    }

    /// Takes a configuration that [#fresh] has returned, and returns a copy whose settings can be reloaded. A
    /// reload reads the configuration file, so the command-line options must already have been saved in that
    /// file.
    public NodeConfig following(NodeConfig used) throws InvalidConfiguration {
        return used.tunedBy(new ReloadableSettings(readAgain(Map.of()), file(), () -> readAgain(Map.of())));
    }

    private boolean isSetUp() throws InvalidConfiguration, IOException {
        if (!Files.exists(file()) || ConfigFile.read(file()).get(SettingsTable.FOLDER) == null) {
            return false;
        }
        return Identity.read(ofFile(file()).home().state()).isPresent();
    }

    private Address namedAddress(Finder otherwise) throws InvalidConfiguration {
        if (settings.has(SettingsTable.LISTEN)) {
            return settings.get(SettingsTable.LISTEN);
        }
        return settings.has(SettingsTable.ADVERTISE)
                ? OwnAddress.everywhere(settings.get(SettingsTable.ADVERTISE).port())
                : otherwise.find();
    }

    public boolean isAddressNamed() {
        return settings.has(SettingsTable.LISTEN) || settings.has(SettingsTable.ADVERTISE);
    }

    /// Checks that the node will be able to start.
    ///
    /// @throws StartRefused if a port is in use, or if the service may not write to the folder
    public void requireStartable(NodeConfig config) throws StartRefused, IOException, InterruptedException {
        if (InstalledService.runs(file())) {
            InstalledService.requireWritable(config);
        }
        PortHolder.real().requireFree(PortPurpose.RAFT, config.bound());
        PortHolder.real().requireFree(PortPurpose.HTTP, config.http());
        HttpsConfig others = https();
        if (others != null) {
            PortHolder.real().requireFree(PortPurpose.HTTPS, others.address());
        }
    }

    /// Prevents overwriting the configuration of another node on this machine.
    private void requireOwnFile(NodeHome home) throws InvalidConfiguration {
        String other = Files.exists(file()) ? ConfigFile.read(file()).get(SettingsTable.FOLDER) : null;
        if (other != null && !Path.of(other).equals(home.folder())) {
            throw new InvalidConfiguration(file() + " is already the configuration file of the folder " + other
                    + ". Choose another file with --config, or remove the existing file");
        }
    }

    /// The setup step that creates a new cluster or joins an existing cluster.
    @FunctionalInterface
    public interface SettingUp {
        void run() throws StartRefused, IOException, InterruptedException;
    }

    /// Writes the configuration file and sets up the node. If either step fails, the previous file is restored.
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

    /// Returns the settings to save in the configuration file, so that later starts use the same values.
    public ConfigFile toKeep(NodeConfig used) throws InvalidConfiguration {
        Map<Setting<?>, Optional<?>> resolved = resolved(used);
        Map<String, String> values = new LinkedHashMap<>();
        for (Setting<?> setting : SettingsTable.ALL) {
            resolved.getOrDefault(setting, settings.text(setting))
                    .ifPresent(value -> values.put(setting.key(), value.toString()));
        }
        return new ConfigFile(file(), values);
    }

    /// Returns the normalized values to save for some settings, such as absolute paths instead of relative paths.
    /// A setting that maps to an empty `Optional` is not saved.
    private Map<Setting<?>, Optional<?>> resolved(NodeConfig used) throws InvalidConfiguration {
        boolean hasHttps = settings.has(SettingsTable.HTTPS);
        Map<Setting<?>, Optional<?>> resolved = new LinkedHashMap<>();
        resolved.put(SettingsTable.ID, Optional.of(used.node().value()));
        resolved.put(SettingsTable.FOLDER, Optional.of(used.folder()));
        resolved.put(SettingsTable.STATE, Optional.of(used.state()));
        resolved.put(SettingsTable.LISTEN, Optional.of(used.listen()));
        resolved.put(SettingsTable.ADVERTISE, Optional.of(used.address()).filter(one -> !one.equals(used.listen())));
        resolved.put(SettingsTable.SECRET_FILE, used.secret().map(Secret::file));
        resolved.put(SettingsTable.HTTP, Optional.of(used.http()));
        resolved.put(SettingsTable.HTTPS, hasHttps ? Optional.of(settings.get(SettingsTable.HTTPS)) : Optional.empty());
        for (Setting<Optional<Path>> file : List.of(SettingsTable.HTTPS_CERTIFICATE, SettingsTable.HTTPS_KEY)) {
            resolved.put(file, hasHttps ? Optional.of(tlsFile(file)) : Optional.empty());
        }
        resolved.put(
                SettingsTable.LOG_FORMAT,
                Optional.of(settings.get(SettingsTable.LOG_FORMAT)).filter(format -> !format.equals(LogFormat.TEXT)));
        return resolved;
    }

    /// Reads only the settings of a configuration file, and ignores options and environment variables.
    public static NodeOptions ofFile(Path config) throws InvalidConfiguration {
        NodeOptions options = new NodeOptions();
        options.settings.add(ConfigFile.read(config));
        return options;
    }

    public Address http() throws InvalidConfiguration {
        return settings.get(SettingsTable.HTTP);
    }

    public NodeHome home() throws InvalidConfiguration {
        Path path = settings.get(SettingsTable.FOLDER).orElse(null);
        if (path == null) {
            throw new InvalidConfiguration(
                    "no folder is configured: pass --folder DIR, or set folder = \"/srv/shared\" in " + file());
        }
        Path beside = settings.get(SettingsTable.STATE).orElse(null);
        return new NodeHome(
                settings.get(SettingsTable.ID, hostName()),
                path,
                beside == null ? NodeConfig.defaultState(path) : beside);
    }

    /// Reads the host name from the kernel, so that the name does not have to be resolvable.
    private static String hostName() throws InvalidConfiguration {
        try {
            return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
        } catch (IOException nameless) {
            throw new InvalidConfiguration("cannot read the host name of this machine: name the node with --id");
        }
    }
}

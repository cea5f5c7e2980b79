package dev.lockstep.interfaces.node.config;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Retention;
import dev.lockstep.cluster.members.FolderMarker;
import dev.lockstep.cluster.members.OwnAddress;
import dev.lockstep.cluster.members.Peers;
import dev.lockstep.cluster.members.setup.Secret;
import dev.lockstep.disk.content.UndoneFiles;
import dev.lockstep.disk.state.DirectoryAccess;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.disk.state.Machine;
import dev.lockstep.disk.state.NodeHome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/// The settings of a node.
///
/// @param node   its name
/// @param folder the replicated directory
/// @param state  its private directory
/// @param address at which the other members call it
/// @param listen  at which it accepts these calls; differs behind a forwarded port
/// @param peers  all members of a cluster on one machine, this node included; empty if the cluster has keys, and
///     with them its own member list
/// @param http   address of the API; port 0 picks a free one
public record NodeConfig(
        NodeId node,
        Path folder,
        Path state,
        Address address,
        Address listen,
        Peers peers,
        Address http,
        Tuning tuning,
        ClusterPolicy policy) {
    public static final Duration CHECK_EVERY = Duration.ofDays(30);
    /// Maximum number of founding members.
    public static final int PEERS_MAX = 31;

    private static final Address NOWHERE = new Address("127.0.0.1", 0);
    private static final Peers NO_PEERS = new Peers(new TreeMap<>());
    private static final Set<String> UNSPECIFIED = Set.of("0.0.0.0", "::", "*");
    private static final Pattern LOOPBACK_V4 = Pattern.compile("127(\\.(25[0-5]|2[0-4]\\d|1?\\d?\\d)){3}");

    /// The settings by which a node acts on its cluster.
    ///
    /// @param secret by which machines are admitted without a token
    /// @param asksForOwnerNumbers whether the node asks the cluster to replicate owners by number
    public record ClusterPolicy(Optional<Secret> secret, boolean asksForOwnerNumbers) {
        static final ClusterPolicy USUAL = new ClusterPolicy(Optional.empty(), false);
    }

    /// A member of a cluster on one machine.
    public NodeConfig(NodeId node, Path folder, Path state, Peers peers, Address http, Retention retention) {
        this(
                node,
                folder,
                state,
                peers.addresses().getOrDefault(node, NOWHERE),
                peers.addresses().getOrDefault(node, NOWHERE),
                peers,
                http,
                new Tuning.Fixed(retention),
                ClusterPolicy.USUAL);
    }

    /// The same with the default limits for history.
    public NodeConfig(NodeId node, Path folder, Path state, Peers peers, Address http) {
        this(node, folder, state, peers, http, Retention.DEFAULT);
    }

    /// A member of a cluster with keys.
    public NodeConfig(NodeHome home, Address address, Address http, Tuning tuning) {
        this(home.node(), home.folder(), home.state(), address, address, NO_PEERS, http, tuning, ClusterPolicy.USUAL);
    }

    public NodeConfig advertising(Address outside) {
        return new NodeConfig(node, folder, state, outside, listen, peers, http, tuning, policy);
    }

    public NodeConfig listeningOn(Address inside) {
        return new NodeConfig(node, folder, state, address, inside, peers, http, tuning, policy);
    }

    public NodeConfig tunedBy(Tuning other) {
        return new NodeConfig(node, folder, state, address, listen, peers, http, other, policy);
    }

    /// The present ones of the settings that can change.
    public Tuning.Values tuned() {
        return tuning.values();
    }

    public Optional<Secret> secret() {
        return policy.secret();
    }

    public boolean asksForOwnerNumbers() {
        return policy.asksForOwnerNumbers();
    }

    public NodeConfig admittingBy(Optional<Secret> secret) {
        return following(new ClusterPolicy(secret, asksForOwnerNumbers()));
    }

    public NodeConfig askingForOwnerNumbers(boolean asks) {
        return following(new ClusterPolicy(secret(), asks));
    }

    private NodeConfig following(ClusterPolicy other) {
        return new NodeConfig(node, folder, state, address, listen, peers, http, tuning, other);
    }

    /// The address of the node's socket, see [OwnAddress#toBind].
    public Address bound() {
        return OwnAddress.toBind(listen);
    }

    public NodeConfig {
        folder = folder.toAbsolutePath().normalize();
        state = state.toAbsolutePath().normalize();
    }

    /// `<parent of folder>/.lockstep/<folder name>`. If that cannot be created: `/var/lib/lockstep/<folder name>`
    /// for root, `$XDG_STATE_HOME/lockstep/<folder name>` or `~/.local/state/lockstep/<folder name>` for others.
    ///
    /// @throws InvalidConfiguration if the folder is the root of the file system
    public static Path defaultState(Path folder) throws InvalidConfiguration {
        Path whole = folder.toAbsolutePath().normalize();
        Path parent = whole.getParent();
        Path name = whole.getFileName();
        if (parent == null || name == null) {
            throw new InvalidConfiguration("the folder cannot be " + whole + ": choose a directory below it");
        }
        Path beside = parent.resolve(".lockstep").resolve(name);
        Path apart = apart().resolve("lockstep").resolve(name);
        // A folder that already uses the second place keeps it, even if its parent has become writable. Another
        // folder with the same name may use that place, too.
        boolean isUsed = FolderMarker.isIn(whole) && Files.exists(apart) && !FolderMarker.isOfAnotherNode(whole, apart);
        boolean isApart = isUsed || !DirectoryAccess.isFull(existing(beside));
        return isApart && !Files.exists(beside) ? apart : beside;
    }

    public static Path apart() {
        if (System.getProperty("user.name").equals("root")) {
            return Path.of("/var/lib");
        }
        String chosen = System.getenv("XDG_STATE_HOME");
        return chosen == null || chosen.isEmpty()
                ? Path.of(System.getProperty("user.home"), ".local", "state")
                : Path.of(chosen);
    }

    /// Whether the members authenticate each other. Without keys, all must be on one machine.
    public boolean hasKeys() {
        return peers.addresses().isEmpty();
    }

    /// The directory with the files whose changes this node has undone.
    public Path undone() {
        return state.resolve(UndoneFiles.DIRECTORY.toString());
    }

    public NodeHome home() {
        return new NodeHome(node, folder, state);
    }

    /// Checks the settings as far as possible without changing anything.
    ///
    /// @throws InvalidConfiguration for the first error
    public void check(Machine machine) throws InvalidConfiguration {
        if (!machine.fileNameEncoding().equals("UTF-8")) {
            throw new InvalidConfiguration("this process would write file names as " + machine.fileNameEncoding()
                    + ", not as UTF-8: start it with LC_ALL=C.UTF-8 in the environment");
        }
        checkAddresses();
        checkDirectories();
    }

    private void checkAddresses() throws InvalidConfiguration {
        requireLoopback(
                "the HTTP address",
                http,
                "it has no TLS; for other machines and containers, use --https 0.0.0.0:9443 with --https-certificate and --https-key");
        if (hasKeys()) {
            checkOwnAddress();
        } else {
            checkPeers();
        }
    }

    private void checkOwnAddress() throws InvalidConfiguration {
        if (address.port() == 0 || UNSPECIFIED.contains(address.host())) {
            throw new InvalidConfiguration("the address " + address + " leads nowhere: name the one at which the other"
                    + " servers reach this one, such as --listen 10.0.0.1:8001, or add --advertise HOST:PORT");
        }
        if (listen.port() == 0) {
            throw new InvalidConfiguration("--listen has port 0: name the port to which " + address + " leads");
        }
        if (canonical(http).equals(canonical(listen))) {
            throw new InvalidConfiguration("--listen and --http are both " + http + ": choose another port for one");
        }
    }

    private void checkPeers() throws InvalidConfiguration {
        if (!peers.addresses().containsKey(node)) {
            throw new InvalidConfiguration("--peers does not list this node, " + node + ": it lists " + peers.names()
                    + "; add " + node + "=HOST:PORT or correct --id");
        }
        if (peers.addresses().size() > PEERS_MAX) {
            throw new InvalidConfiguration(
                    "--peers lists " + peers.addresses().size() + " nodes, at most " + PEERS_MAX + " can be");
        }
        Set<Address> seen = new HashSet<>();
        for (Map.Entry<NodeId, Address> peer : peers.addresses().entrySet()) {
            String what = "the address of " + peer.getKey();
            requireLoopback(
                    what,
                    peer.getValue(),
                    "nodes given by --peers do not prove who they are; for several machines begin"
                            + " with `lockstep init`");
            if (peer.getValue().port() == 0) {
                throw new InvalidConfiguration(what + " has port 0: peers must know each other's port, name one");
            }
            if (!seen.add(canonical(peer.getValue()))) {
                throw new InvalidConfiguration(
                        "--peers gives " + peer.getValue() + " to two nodes: every node needs" + " its own port");
            }
        }
        if (seen.contains(canonical(http))) {
            throw new InvalidConfiguration("the HTTP address " + http + " is also the address of a peer: choose"
                    + " another port with --http");
        }
    }

    private static Address canonical(Address address) {
        return address.host().equals("localhost") ? new Address("127.0.0.1", address.port()) : address;
    }

    private static void requireLoopback(String what, Address address, String why) throws InvalidConfiguration {
        String host = address.host();
        if (!host.equals("localhost")
                && !host.equals("::1")
                && !LOOPBACK_V4.matcher(host).matches()) {
            throw new InvalidConfiguration(what + ", " + address + ", is not of this machine alone: only"
                    + " 127.0.0.1, ::1 and localhost are allowed, because " + why);
        }
    }

    private void checkDirectories() throws InvalidConfiguration {
        if (folder.getParent() == null) {
            throw new InvalidConfiguration("the folder cannot be " + folder + ": choose a directory below it");
        }
        Path realFolder = real(folder);
        Path realState = real(state);
        if (realFolder.equals(realState)) {
            throw new InvalidConfiguration(
                    "folder and state directory are both " + folder + ": choose another --state");
        }
        if (realState.startsWith(realFolder)) {
            throw new InvalidConfiguration("the state directory " + state + " lies inside the folder " + folder
                    + ": choose a --state outside, or leave it out");
        }
        if (realFolder.startsWith(realState)) {
            throw new InvalidConfiguration("the folder " + folder + " lies inside the state directory " + state
                    + ": choose a --state elsewhere, or leave it out");
        }
        if (secret().isPresent() && real(secret().get().file()).startsWith(realFolder)) {
            throw new InvalidConfiguration("the secret file " + secret().get().file()
                    + " is in the folder, and would be replicated and kept in the history: move it elsewhere");
        }
        requireDirectory("folder", folder);
        requireParent();
        requireDirectory("state directory", state);
        checkNesting(realFolder);
    }

    private static void requireDirectory(String what, Path path) throws InvalidConfiguration {
        Path existing = existing(path);
        String which = existing.equals(path)
                ? "the " + what + " " + path
                : "the " + what + " " + path + " is below " + existing + ", which";
        if (!Files.isDirectory(existing)) {
            throw new InvalidConfiguration(which + " is not a directory: choose another path");
        }
        if (isReadOnly(existing)) {
            throw InvalidConfiguration.forNow(
                    which + " is on a file system that is read-only for this process: mount it"
                            + " writable, choose another path, or see ProtectSystem in lockstep.service");
        }
        if (!DirectoryAccess.isFull(existing)) {
            throw InvalidConfiguration.forNow(which + " cannot be read and written by user "
                    + System.getProperty("user.name") + ": change its permissions (chmod u+rwx) or the user");
        }
    }

    private static boolean isReadOnly(Path directory) {
        try {
            return Files.getFileStore(directory).isReadOnly();
        } catch (IOException unknown) {
            return false;
        }
    }

    /// A missing folder is created. If its parent is missing too, the path is probably misspelt.
    private void requireParent() throws InvalidConfiguration {
        Path parent = folder.getParent();
        if (parent != null && !Files.exists(parent)) {
            throw InvalidConfiguration.forNow("the folder " + folder + " would be in " + parent
                    + ", which does not exist: correct the path, or make that directory: mkdir -p " + parent);
        }
    }

    /// The path, or its innermost existing parent.
    private static Path existing(Path path) {
        Path existing = path;
        while (existing.getParent() != null && !Files.exists(existing, LinkOption.NOFOLLOW_LINKS)) {
            existing = existing.getParent();
        }
        return existing;
    }

    private void checkNesting(Path realFolder) throws InvalidConfiguration {
        if (FolderMarker.holdsStates(realFolder)) {
            throw new InvalidConfiguration("the folder " + folder + " holds a directory " + FolderMarker.NAME
                    + ", where nodes keep their state: choose a folder that holds no other node's state");
        }
        for (Path outer = realFolder.getParent(); outer != null; outer = outer.getParent()) {
            if (FolderMarker.isIn(outer)) {
                throw new InvalidConfiguration("the folder " + folder + " lies inside " + outer + ", the folder of"
                        + " another node: choose one outside");
            }
        }
    }

    /// Resolves symlinks in the existing part of the path.
    private static Path real(Path path) throws InvalidConfiguration {
        Path existing = existing(path);
        try {
            return existing.toRealPath().resolve(existing.relativize(path)).normalize();
        } catch (IOException unreadable) {
            throw new InvalidConfiguration(
                    "cannot follow the path " + path + " (" + unreadable.getMessage() + "): correct it");
        }
    }
}

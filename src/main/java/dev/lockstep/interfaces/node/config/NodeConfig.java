package dev.lockstep.interfaces.node.config;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Retention;
import dev.lockstep.base.model.naming.AttributeSelection;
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
/// @param node the name of the node
/// @param folder the replicated directory
/// @param state the private state directory of the node
/// @param address the address that the other members connect to
/// @param listen the address on which the node accepts those connections; it differs from `address` behind NAT or
///     a forwarded port
/// @param peers all members of a cluster on one machine, including this node; empty if the nodes authenticate
///     each other with keys, because such a cluster stores its own member list
/// @param http the address of the API; port 0 selects a free port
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
    /// The maximum number of founding members.
    public static final int PEERS_MAX = 31;

    private static final Address NOWHERE = new Address("127.0.0.1", 0);
    private static final Peers NO_PEERS = new Peers(new TreeMap<>());
    private static final Set<String> UNSPECIFIED = Set.of("0.0.0.0", "::", "*");
    private static final Pattern LOOPBACK_V4 = Pattern.compile("127(\\.(25[0-5]|2[0-4]\\d|1?\\d?\\d)){3}");

    /// The settings of a node that affect the whole cluster.
    ///
    /// @param secret the shared secret with which machines can join without an invitation token
    /// @param asksForOwnerNumbers whether the node asks the cluster to replicate owners by numeric ID
    /// @param extendedAttributes the extended attributes that the node asks the cluster to replicate
    public record ClusterPolicy(
            Optional<Secret> secret, boolean asksForOwnerNumbers, AttributeSelection extendedAttributes) {
        static final ClusterPolicy USUAL = new ClusterPolicy(Optional.empty(), false, AttributeSelection.NONE);
    }

    /// Creates the configuration for a member of a cluster whose nodes all run on one machine.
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

    /// Creates the configuration for a member of a cluster on one machine, with the default history limits.
    public NodeConfig(NodeId node, Path folder, Path state, Peers peers, Address http) {
        this(node, folder, state, peers, http, Retention.DEFAULT);
    }

    /// Creates the configuration for a member of a cluster whose nodes authenticate each other with keys.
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

    /// Returns the current values of the settings that can be reloaded.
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
        return following(new ClusterPolicy(secret, asksForOwnerNumbers(), policy.extendedAttributes()));
    }

    public NodeConfig askingForOwnerNumbers(boolean asks) {
        return following(new ClusterPolicy(secret(), asks, policy.extendedAttributes()));
    }

    public NodeConfig askingFor(AttributeSelection extendedAttributes) {
        return following(new ClusterPolicy(secret(), asksForOwnerNumbers(), extendedAttributes));
    }

    private NodeConfig following(ClusterPolicy other) {
        return new NodeConfig(node, folder, state, address, listen, peers, http, tuning, other);
    }

    /// Returns the address that the node binds its socket to. See [OwnAddress#toBind].
    public Address bound() {
        return OwnAddress.toBind(listen);
    }

    public NodeConfig {
        folder = folder.toAbsolutePath().normalize();
        state = state.toAbsolutePath().normalize();
    }

    /// Returns the default state directory, `<parent of folder>/.lockstep/<folder name>`. If that directory
    /// cannot be created, root gets `/var/lib/lockstep/<folder name>`, and other users get
    /// `$XDG_STATE_HOME/lockstep/<folder name>` or `~/.local/state/lockstep/<folder name>`.
    ///
    /// @throws InvalidConfiguration if the folder is the root of the file system
    public static Path defaultState(Path folder) throws InvalidConfiguration {
        Path whole = folder.toAbsolutePath().normalize();
        Path parent = whole.getParent();
        Path name = whole.getFileName();
        if (parent == null || name == null) {
            throw new InvalidConfiguration("the folder cannot be " + whole + ": choose a subdirectory");
        }
        Path beside = parent.resolve(".lockstep").resolve(name);
        Path apart = apart().resolve("lockstep").resolve(name);
        // If the folder's state is already in the fallback directory (`apart`), keep using that directory,
        // even if the folder's parent has become writable. The marker file in the folder shows whether the
        // state in that directory belongs to this folder or to another folder with the same name.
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

    /// Returns whether the members authenticate each other with keys. Without keys, all members must run on one
    /// machine.
    public boolean hasKeys() {
        return peers.addresses().isEmpty();
    }

    /// Returns the directory in which this node saves a copy of a file before it reverts a local change to the
    /// file.
    public Path undone() {
        return state.resolve(UndoneFiles.DIRECTORY.toString());
    }

    public NodeHome home() {
        return new NodeHome(node, folder, state);
    }

    /// Validates the settings. Performs only checks that change nothing on disk.
    ///
    /// @throws InvalidConfiguration for the first error that is found
    public void check(Machine machine) throws InvalidConfiguration {
        if (!machine.fileNameEncoding().equals("UTF-8")) {
            throw new InvalidConfiguration("this process would encode file names as " + machine.fileNameEncoding()
                    + ", not as UTF-8: start it with LC_ALL=C.UTF-8 in the environment");
        }
        checkAddresses();
        checkDirectories();
    }

    private void checkAddresses() throws InvalidConfiguration {
        requireLoopback(
                "the HTTP address",
                http,
                "the HTTP address does not use TLS; for access from other machines and containers,"
                        + " use --https 0.0.0.0:9443 with --https-certificate and --https-key");
        if (hasKeys()) {
            checkOwnAddress();
        } else {
            checkPeers();
        }
    }

    private void checkOwnAddress() throws InvalidConfiguration {
        if (address.port() == 0 || UNSPECIFIED.contains(address.host())) {
            throw new InvalidConfiguration("other servers cannot connect to the address " + address + ": use a specific"
                    + " host and port, such as --listen 10.0.0.1:8001, or add --advertise HOST:PORT");
        }
        if (listen.port() == 0) {
            throw new InvalidConfiguration(
                    "--listen has port 0: specify the local port that receives the connections to " + address);
        }
        if (canonical(http).equals(canonical(listen))) {
            throw new InvalidConfiguration(
                    "--listen and --http are both " + http + ": choose another port for one of them");
        }
    }

    private void checkPeers() throws InvalidConfiguration {
        if (!peers.addresses().containsKey(node)) {
            throw new InvalidConfiguration("--peers does not list this node, " + node + " (it lists " + peers.names()
                    + "): add " + node + "=HOST:PORT to --peers, or correct --id");
        }
        if (peers.addresses().size() > PEERS_MAX) {
            throw new InvalidConfiguration(
                    "--peers lists " + peers.addresses().size() + " nodes, but the maximum is " + PEERS_MAX);
        }
        Set<Address> seen = new HashSet<>();
        for (Map.Entry<NodeId, Address> peer : peers.addresses().entrySet()) {
            String what = "the address of " + peer.getKey();
            requireLoopback(
                    what,
                    peer.getValue(),
                    "nodes listed in --peers have no keys; to use several machines, start" + " with `lockstep init`");
            if (peer.getValue().port() == 0) {
                throw new InvalidConfiguration(
                        what + " has port 0: specify a fixed port, so that the other nodes can connect");
            }
            if (!seen.add(canonical(peer.getValue()))) {
                throw new InvalidConfiguration("--peers assigns the address " + peer.getValue()
                        + " to two nodes: give every node its own port");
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
            throw new InvalidConfiguration(what + ", " + address + ", is not a loopback address: only"
                    + " 127.0.0.1, ::1 and localhost are allowed, because " + why);
        }
    }

    private void checkDirectories() throws InvalidConfiguration {
        if (folder.getParent() == null) {
            throw new InvalidConfiguration("the folder cannot be " + folder + ": choose a subdirectory");
        }
        Path realFolder = real(folder);
        Path realState = real(state);
        if (realFolder.equals(realState)) {
            throw new InvalidConfiguration(
                    "the folder and the state directory are both " + folder + ": choose another --state");
        }
        if (realState.startsWith(realFolder)) {
            throw new InvalidConfiguration("the state directory " + state + " is inside the folder " + folder
                    + ": choose a --state outside the folder, or omit --state to use the default");
        }
        if (realFolder.startsWith(realState)) {
            throw new InvalidConfiguration("the folder " + folder + " is inside the state directory " + state
                    + ": choose another --state, or omit --state to use the default");
        }
        if (secret().isPresent() && real(secret().get().file()).startsWith(realFolder)) {
            throw new InvalidConfiguration("the secret file " + secret().get().file()
                    + " is in the folder, so it would be replicated and kept in the history: move it elsewhere");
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
                            + " read-write, choose another path, or check ProtectSystem in lockstep.service");
        }
        if (!DirectoryAccess.isFull(existing)) {
            throw InvalidConfiguration.forNow(which + " cannot be read and written by user "
                    + System.getProperty("user.name")
                    + ": change its permissions (chmod u+rwx) or run as another user");
        }
    }

    private static boolean isReadOnly(Path directory) {
        try {
            return Files.getFileStore(directory).isReadOnly();
        } catch (IOException unknown) {
            return false;
        }
    }

    /// Checks that the parent of the folder exists. A missing folder is simply created, but if its parent is
    /// missing too, the path is probably misspelt.
    private void requireParent() throws InvalidConfiguration {
        Path parent = folder.getParent();
        if (parent != null && !Files.exists(parent)) {
            throw InvalidConfiguration.forNow("the folder " + folder + " would be in " + parent
                    + ", which does not exist: correct the path, or run mkdir -p " + parent);
        }
    }

    /// Returns the path itself if it exists, and otherwise its closest existing ancestor.
    private static Path existing(Path path) {
        Path existing = path;
        while (existing.getParent() != null && !Files.exists(existing, LinkOption.NOFOLLOW_LINKS)) {
            existing = existing.getParent();
        }
        return existing;
    }

    private void checkNesting(Path realFolder) throws InvalidConfiguration {
        if (FolderMarker.holdsStates(realFolder)) {
            throw new InvalidConfiguration("the folder " + folder + " contains a directory " + FolderMarker.NAME
                    + " with the state of another node: choose a different folder");
        }
        for (Path outer = realFolder.getParent(); outer != null; outer = outer.getParent()) {
            if (FolderMarker.isIn(outer)) {
                throw new InvalidConfiguration("the folder " + folder + " is inside " + outer + ", the folder of"
                        + " another node: choose a directory outside that folder");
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
                    "cannot resolve the path " + path + " (" + unreadable.getMessage() + "): correct the path");
        }
    }
}

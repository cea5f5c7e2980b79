package dev.lockstep.interfaces.cli.client;

import dev.lockstep.base.model.Address;
import dev.lockstep.disk.state.ApiSocket;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.disk.state.PodFiles;
import dev.lockstep.interfaces.cli.config.ConfigFile;
import dev.lockstep.interfaces.cli.config.ExitReason;
import dev.lockstep.interfaces.cli.config.Folders;
import dev.lockstep.interfaces.cli.config.NodeOptions;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A node on this machine to which a command can try to connect.
///
/// @param address the last known or the configured address of the node's API
/// @param state the node's state directory, or null to accept any node at the address
/// @param socket the Unix socket of the node's API, or null if only the address is known
/// @param isNamed whether the user typed the address. If so, the command does not check which user is listening
///     on the port.
/// @param folder the folder that the node must replicate, or null to skip this check. The check is needed on a
///     machine with several folders, where another folder's node may be using the port.
public record Candidate(
        Address address,
        @Nullable Path state,
        @Nullable Path socket,
        boolean isNamed,
        @Nullable Path folder) {
    static Candidate named(Address address) {
        return new Candidate(address, null, null, true, null);
    }

    static Candidate usual(Address address) {
        return new Candidate(address, null, null, false, null);
    }

    /// Returns the nodes of a demo, sorted by port.
    ///
    /// @param data the data directory of the demo
    static List<Candidate> announced(Path data) throws IOException {
        List<Candidate> found = new ArrayList<>();
        Path states = data.resolve(".lockstep");
        if (Files.isDirectory(states)) {
            try (DirectoryStream<Path> nodes = Files.newDirectoryStream(states)) {
                for (Path node : nodes) {
                    Path api = node.resolve("api");
                    if (Files.isReadable(api)) {
                        found.add(new Candidate(
                                Address.parse(Files.readString(api).strip()), node, ApiSocket.in(node), false, null));
                    }
                }
            }
        }
        found.sort(Comparator.comparingInt(node -> node.address().port()));
        return found;
    }

    /// Returns the current user's configuration file, or the system-wide file if the user has none.
    public static Path usualConfiguration() {
        Path own = ConfigFile.usual();
        boolean isMissing = System.getenv("LOCKSTEP_CONFIG") == null && !Files.exists(own);
        return isMissing && Files.exists(ConfigFile.OF_MACHINE) ? ConfigFile.OF_MACHINE : own;
    }

    public static Candidate configured(Path config) throws IOException {
        try {
            NodeOptions options = NodeOptions.ofFile(config);
            Path state = options.home().state();
            Path announced = state.resolve("api");
            boolean isService = config.equals(ConfigFile.OF_MACHINE) && Files.exists(ApiSocket.OF_SERVICE);
            Path socket = isService ? ApiSocket.OF_SERVICE : ApiSocket.in(state);
            Path folder = Folders.isOneOfSeveral(config) ? Folders.name(config) : null;
            return Files.isReadable(announced)
                    ? new Candidate(Address.parse(Files.readString(announced).strip()), state, socket, false, folder)
                    : new Candidate(options.http(), null, socket, false, folder);
        } catch (InvalidConfiguration refused) {
            throw new IOException(refused.getMessage(), refused);
        }
    }

    /// @return a client for the node, or null if the node does not respond
    /// @throws IOException if a process of another user is listening at the node's address
    public @Nullable ApiClient connect() throws IOException {
        if (socket != null && PortOwner.isTrusted(socket)) {
            ApiClient local = ApiClient.at(socket, address);
            if (local.answers()) {
                return local;
            }
        }
        if (socket != null && PodFiles.beside(socket.resolveSibling("")).exist()) {
            // Root in any pod with the host network can listen on the port while the node is down.
            return null;
        }
        if (!isNamed) {
            PortOwner.requireTrusted(address);
        }
        ApiClient client = ApiClient.at(address);
        // Check that the right node answers. The expected node may have exited, and another node may be using the
        // port.
        boolean isRight = client.answers() && (state == null || isAlive(state) || isMeant(client, state));
        return isRight && hasFolder(client) ? client : null;
    }

    private boolean hasFolder(ApiClient client) throws IOException {
        if (folder == null) {
            return true;
        }
        return Folders.real(Path.of(client.status().folder())).equals(Folders.real(folder));
    }

    /// Returns the error that the node saved when it last exited or failed to start, if there is one.
    Optional<String> lastWords() {
        return state == null ? Optional.empty() : ExitReason.of(state);
    }

    /// Returns whether the process in the node's pid file is still running. This check does not work for a node
    /// in a container, because process ids inside a container differ from those on the host.
    private static boolean isAlive(Path state) {
        return ProcessHandle.of(pid(state)).map(ProcessHandle::isAlive).orElse(false);
    }

    private static boolean isMeant(ApiClient client, Path state) throws ApiClient.Refused {
        try {
            long pid = client.status().pid();
            return pid == 0 || pid == pid(state);
        } catch (ApiClient.Refused refused) {
            throw refused;
        } catch (IOException silent) {
            return false;
        }
    }

    private static long pid(Path state) {
        try {
            return Long.parseLong(Files.readString(state.resolve("node.pid")).strip());
        } catch (IOException | NumberFormatException unknown) {
            return -1;
        }
    }
}

package dev.lockstep.interfaces.cli.demo;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Retention;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.cluster.members.Invitation;
import dev.lockstep.cluster.members.JoinTerms;
import dev.lockstep.cluster.members.Peers;
import dev.lockstep.cluster.members.setup.Joining;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.disk.state.Machine;
import dev.lockstep.disk.state.NodeHome;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.interfaces.api.ApiServer;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.config.ConfigFile;
import dev.lockstep.interfaces.cli.config.SettingsTable;
import dev.lockstep.interfaces.cli.server.NodeRun;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.node.Node;
import dev.lockstep.interfaces.node.config.NodeConfig;
import dev.lockstep.interfaces.node.config.Tuning;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Runs a cluster in this process for a few seconds under a typical load. With `-XX:AOTCacheOutput`, the JVM
/// records the loaded classes and the hot code in an ahead-of-time cache. Nodes that use this cache start faster
/// and process their first edits faster. The command leaves no files behind.
@Command(
        name = "train",
        hidden = true,
        description = "Run a small cluster under load to create the JVM's ahead-of-time cache.")
public final class TrainCommand implements Callable<Integer> {
    private static final int NODES = 3;

    @Option(names = "--edits", description = "Number of small edits (default: ${DEFAULT-VALUE}).")
    private int edits = 600;

    @Option(names = "--files", description = "Number of small files in the bulk work (default: ${DEFAULT-VALUE}).")
    private int files = 4000;

    @Option(
            names = "--medium-files",
            description = "Number of medium-sized files in the bulk work (default: ${DEFAULT-VALUE}).")
    private int mediumFiles = 250;

    private final List<Node> nodes = new ArrayList<>();
    private final List<Path> folders = new ArrayList<>();

    @Override
    public Integer call() throws InterruptedException {
        try (TemporaryHome home = TemporaryHome.in(Path.of(System.getProperty("java.io.tmpdir")), "lockstep-train")) {
            try {
                runIn(home.path());
            } finally {
                nodes.forEach(Node::close);
            }
            return ExitCode.OK;
        } catch (IOException | StartRefused failed) {
            System.err.println("lockstep: training failed: " + failed.getMessage());
            return ExitCode.FAILED;
        }
    }

    /// The nodes without keys get most of the load, because the training run does not compile the ciphers.
    private void runIn(Path home) throws IOException, StartRefused, InterruptedException {
        startNodes(home);
        TrainingLoad load = new TrainingLoad(folders);
        try (ApiServer api = ApiServer.start(new Address("127.0.0.1", 0), null, nodes.getLast())) {
            TrainingRequests requests =
                    new TrainingRequests(ApiClient.connect(api.address().toString(), home, null));
            for (int edit = 0; edit < edits; edit++) {
                load.edit(edit);
                if (edit % 100 == 0) {
                    requests.askForStatus();
                }
            }
            load.writeTree(files, mediumFiles);
            requests.mirror(TrainingLoad.TREE, Files.createDirectory(home.resolve("mirror")));
            load.deleteTree();
            requests.restoreDeleted(TrainingLoad.TREE);
        }

        trainServers(Files.createDirectory(home.resolve("servers")));
    }

    /// Runs the code for keys, configuration files and joining a cluster, so that the ahead-of-time cache covers
    /// it. A single-machine demo does not use this code. The second server joins through a snapshot, and has to
    /// fetch more files than its backlog keeps in memory.
    private void trainServers(Path home) throws IOException, StartRefused, InterruptedException {
        NodeConfig first = configured(home, "first");
        try (Joining joining = new Joining(first.home(), first.address(), first.bound())) {
            joining.found();
        }
        Node founder = start(first);
        nodes.add(founder);
        new TrainingLoad(List.of(first.folder())).writeTinyFiles(2 * files);
        synced(founder, home);
        Invitation invitation =
                Invitation.parse(List.of(founder.members().invite().split(" ")).getLast());
        NodeConfig second = configured(home, "second");
        try (Joining joining = new Joining(second.home(), second.address(), second.bound());
                Joining.Invited invited = joining.ask(first.address(), invitation)) {
            var _ = invited.plan(_ -> {});
            Address _ = invited.join(
                    JoinTerms.USUAL, false, joining.top(Machine.real().user(), LogFormat::tell));
        }
        nodes.add(start(second));
        TrainingLoad load = new TrainingLoad(List.of(first.folder(), second.folder()));
        load.awaitTinyFiles(2 * files);
        for (int edit = 0; edit < edits / 4; edit++) {
            load.edit(edit);
        }
        load.saveMediumFile();
        try (ApiServer api = ApiServer.start(new Address("127.0.0.1", 0), null, founder);
                ApiServer _ = ApiServer.start(second.http(), null, nodes.getLast())) {
            founder.announceApi(api.address());
            trainCommand(home.resolve("first.toml"));
        }
    }

    private static void synced(Node node, Path home) throws IOException {
        try (ApiServer api = ApiServer.start(new Address("127.0.0.1", 0), null, node)) {
            new TrainingRequests(ApiClient.connect(api.address().toString(), home, null)).sync();
        }
    }

    /// Writes a configuration file and reads it back, as a real server does. Environment variables are
    /// deliberately ignored, because they might point to a production folder.
    private static NodeConfig configured(Path home, String name) throws IOException, InvalidConfiguration {
        Path file = home.resolve(name + ".toml");
        new ConfigFile(
                        file,
                        Map.of(
                                SettingsTable.ID.key(),
                                name,
                                SettingsTable.FOLDER.key(),
                                home.resolve(name).toString()))
                .write();
        Path folder = Path.of(Objects.requireNonNull(ConfigFile.read(file).get(SettingsTable.FOLDER)));
        return new NodeConfig(
                new NodeHome(new NodeId(name), folder, NodeConfig.defaultState(folder)),
                new Address("127.0.0.1", LocalNodes.freePort()),
                new Address("127.0.0.1", 0),
                new Tuning.Fixed(Retention.DEFAULT));
    }

    /// Creates a separate, smaller ahead-of-time cache for short-lived commands. The cache for nodes takes longer
    /// to load than most commands take to run.
    private static void trainCommand(Path config) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(Jvm.COMMAND.training());
        command.addAll(List.of("train-commands", "--config", config.toString()));
        int code = new ProcessBuilder(command).inheritIO().start().waitFor();
        if (code != ExitCode.OK) {
            throw new IOException("`lockstep train-commands` exited with status " + code);
        }
    }

    private void startNodes(Path home) throws IOException, InvalidConfiguration, InterruptedException {
        SortedMap<NodeId, Address> peers = new TreeMap<>();
        for (int i = 1; i <= NODES; i++) {
            peers.put(new NodeId("node" + i), new Address("127.0.0.1", LocalNodes.freePort()));
        }
        try (ExecutorService starting = Executors.newCachedThreadPool()) {
            List<Future<Node>> started = new ArrayList<>();
            for (NodeId id : peers.keySet()) {
                Path folder = Files.createDirectory(home.resolve(id.value()));
                folders.add(folder);
                NodeConfig config = new NodeConfig(
                        id, folder, NodeConfig.defaultState(folder), new Peers(peers), new Address("127.0.0.1", 0));
                started.add(starting.submit(() -> start(config)));
            }
            for (Future<Node> one : started) {
                nodes.add(Futures.get(one));
            }
        }
    }

    private static Node start(NodeConfig config) throws StartRefused, IOException, InterruptedException {
        return Node.start(config, line -> {}, cause -> NodeRun.fail(config, cause));
    }
}

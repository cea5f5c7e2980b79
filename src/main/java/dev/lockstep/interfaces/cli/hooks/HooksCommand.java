package dev.lockstep.interfaces.cli.hooks;

import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.disk.state.Places;
import dev.lockstep.disk.state.ServiceNotifier;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.cli.config.Folders;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.node.status.NodeStatus;
import dev.lockstep.interfaces.overview.ClusterView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.json.JsonMapper;

@Command(
        name = "hooks",
        description = "Show the commands (hooks) that this server runs after files or health change, and their last"
                + " results. Hooks are defined in /etc/lockstep/hooks.toml, and the lockstep-hooks service runs them.")
public final class HooksCommand implements Callable<Integer> {
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("MM-dd HH:mm:ss", Locale.ROOT);
    private static final String ROW = "%-20s %-10s %-15s %s%n";
    private static final String BEFORE_RESULT = " ".repeat(48);
    private static final long REPORT_SECONDS = 10;
    private static final Duration REPORT_MAX = Duration.ofSeconds(5);

    @Mixin
    private ApiOptions api = new ApiOptions();

    @Parameters(
            paramLabel = "run",
            arity = "0..1",
            description = "`run` runs the hooks until this command is stopped. `test` sends a test notification.")
    private @Nullable String action;

    @Option(names = "--file", description = "File that defines the hooks (default: /etc/lockstep/hooks.toml).")
    private Path file = Hook.FILE;

    @Option(
            names = "--state",
            description = "Directory in which the hooks' progress is saved (default: /var/lib/lockstep-hooks).")
    private Path state = Path.of("/var/lib/lockstep-hooks");

    @Option(names = "--json", description = "Print one JSON object for each hook.")
    private boolean isJson;

    @Override
    public Integer call() throws InterruptedException {
        if (action != null && !action.equals("run") && !action.equals("test")) {
            System.err.println("lockstep: unknown argument: " + action
                    + "; use `lockstep hooks`, `lockstep hooks run` or `lockstep hooks test`");
            return ExitCode.WRONG_USAGE;
        }
        try {
            List<Hook> hooks = Hook.read(file, mounted(), line -> System.err.println("lockstep: warning: " + line));
            Map<ApiClient.Connection, List<Assigned>> byNode = byNode(hooks);
            if (action != null && Folders.containing(file, api.first()).isPresent()) {
                throw replicated();
            }
            return action == null ? show(hooks) : action.equals("run") ? run(byNode) : test(byNode);
        } catch (InvalidConfiguration wrong) {
            System.err.println("lockstep: " + wrong.getMessage());
            return ExitCode.NEEDS_OPERATOR;
        } catch (IOException failed) {
            System.err.println("lockstep: " + failed.getMessage());
            return ExitCode.FAILED;
        }
    }

    /// Returns a map from the absolute path of each replicated directory to its path inside its folder. The map
    /// covers the roots of this server's folders, and the directories that were added with `lockstep place`.
    private Map<Path, String> mounted() {
        Map<Path, String> mounted = new LinkedHashMap<>();
        Folders.all(api.first()).forEach(one -> Folders.folder(one).ifPresent(top -> mounted.put(top, "")));
        for (Places.Mount place : Places.ofMachine().all()) {
            mounted.put(place.directory(), "/" + place.point().getFileName());
        }
        // The map is used to suggest corrections for hook patterns. Remove each directory whose absolute path
        // equals its path inside the folder, because a pattern with that path is already correct.
        mounted.entrySet().removeIf(one -> one.getKey().toString().equals(one.getValue()));
        return mounted;
    }

    /// A hook for one folder. A health hook applies to all folders, unless it names one.
    private record Assigned(Hook hook, Path stateFile) {}

    /// Groups the hooks by the node that serves their folder. A hook whose folder is not on this server is
    /// skipped with a warning, so that removing one folder does not stop the hooks of other folders.
    private Map<ApiClient.Connection, List<Assigned>> byNode(List<Hook> hooks) throws IOException {
        Map<Path, ApiClient.Connection> nodes = new HashMap<>();
        Map<ApiClient.Connection, List<Assigned>> byNode = new LinkedHashMap<>();
        if (!api.isFirstRemoved()) {
            nodes.put(api.configuration(), api.connection());
            // Include the default node even if it has no hooks. The node then receives an empty list of
            // failing hooks, which clears any old failures from its status.
            byNode.put(nodes.get(api.configuration()), new ArrayList<>());
        }
        for (Hook hook : hooks) {
            Optional<Path> config = hook.folder() == null
                    ? Optional.of(api.configuration()).filter(_ -> !api.isFirstRemoved() || hook.healthDelay() != null)
                    : Folders.of(hook.folder(), api.first());
            if (config.isEmpty()) {
                System.err.println("lockstep: warning: " + file + ", [" + hook.name() + "] does not run: "
                        + (hook.folder() == null
                                ? "the first folder was removed"
                                : hook.folder() + " is not a folder of this server")
                        + ". Set folder = \"DIR\" in the hook's section; run `lockstep folders` to see the"
                        + " valid folders");
                continue;
            }
            boolean isForAll = hook.healthDelay() != null && hook.folder() == null && !api.isOneNamed();
            for (Path each : Stream.concat(
                            config.stream(), api.otherFolders().stream().filter(_ -> isForAll))
                    .toList()) {
                ApiClient.Connection node =
                        nodes.computeIfAbsent(each, one -> () -> ApiClient.connect(null, null, one));
                boolean isOwn = each.equals(config.get());
                byNode.computeIfAbsent(node, _ -> new ArrayList<>())
                        .add(new Assigned(hook, state.resolve(hook.name() + (isOwn ? "" : "." + each.getFileName()))));
            }
        }
        return byNode;
    }

    private int show(List<Hook> hooks) throws IOException {
        if (!isJson) {
            System.out.printf(ROW, "HOOK", "CHANGE", "LAST RUN", "RESULT");
        }
        for (Hook hook : hooks) {
            HookState known = HookState.read(state.resolve(hook.name()));
            HookState.Ran ran = known == null ? null : known.ran();
            if (isJson) {
                System.out.println(JsonMapper.shared()
                        .createObjectNode()
                        .put("hook", hook.name())
                        .put("folder", Objects.toString(hook.folder(), null))
                        .put("index", ran == null ? null : String.valueOf(ran.index()))
                        .put("time", ran == null ? null : ran.time().toString())
                        .put("result", known == null ? null : known.result()));
                continue;
            }
            System.out.printf(
                    ROW,
                    hook.name(),
                    ran == null ? "-" : ran.index(),
                    ran == null ? "-" : TIME.format(ran.time().atZone(ZoneId.systemDefault())),
                    known == null || known.result() == null
                            ? "-"
                            : known.result().replace("\n", "\n" + BEFORE_RESULT));
        }
        return ExitCode.OK;
    }

    private int test(Map<ApiClient.Connection, List<Assigned>> byNode)
            throws IOException, InvalidConfiguration, InterruptedException {
        List<HookCommand.Ending> endings = new ArrayList<>();
        for (var folder : byNode.entrySet()) {
            for (Assigned one : folder.getValue()) {
                if (one.hook().healthDelay() != null) {
                    ClusterView view = folder.getKey().open().cluster();
                    requireNotReplicated(folder.getKey());
                    endings.add(Notification.of(view.folder(), view.node(), view.findings(), view.findings())
                            .send(one.hook()));
                    System.out.println(
                            one.hook().name() + ": " + endings.getLast().text());
                }
            }
        }
        if (endings.isEmpty()) {
            throw new InvalidConfiguration(file + " has no hook with on = \"health\"; see docs/monitor.md");
        }
        return endings.stream().allMatch(HookCommand.Ending::isDone) ? ExitCode.OK : ExitCode.FAILED;
    }

    /// Runs the hooks until an error occurs. Tells systemd that the service is ready once every hook knows the
    /// log index to start from. From then on, no change can be missed.
    private int run(Map<ApiClient.Connection, List<Assigned>> byNode)
            throws IOException, InvalidConfiguration, InterruptedException {
        List<Hook> hooks = byNode.values().stream()
                .flatMap(List::stream)
                .map(Assigned::hook)
                .filter(hook -> hook.healthDelay() == null)
                .toList();
        Files.createDirectories(state);
        ServiceNotifier manager = ServiceNotifier.fromEnvironment();
        if (hooks.stream().allMatch(hook -> Files.exists(state.resolve(hook.name())))) {
            // Every hook resumes from its saved log index, so the service is ready without waiting for the node.
            manager.send("READY=1");
        }
        AtomicInteger waiting = new AtomicInteger(hooks.size());
        Runnable begun = () -> {
            if (waiting.decrementAndGet() == 0) {
                manager.send("READY=1");
            }
        };
        BlockingQueue<Exception> failures = new LinkedBlockingQueue<>();
        byNode.forEach((node, own) -> inBackground("hooks", failures, () -> {
            Map<String, BooleanSupplier> failing = new TreeMap<>();
            // A health hook also has to run if its node never starts. The configured folders are checked above.
            if (api.isOneNamed()) {
                requireNotReplicated(node);
            }
            for (Assigned one : own) {
                String name = one.hook().name();
                if (one.hook().healthDelay() == null) {
                    HookRunner runner = new HookRunner(one.hook(), "", one.stateFile(), node);
                    failing.put(name, () -> runner.state().failed() != null);
                    inBackground("hook " + name, failures, () -> {
                        requireNotReplicated(node);
                        runner.run(null, begun);
                    });
                } else {
                    HealthHook runner = new HealthHook(one.hook(), one.stateFile(), node);
                    failing.put(name, runner::isFailing);
                    inBackground("hook " + name, failures, runner::run);
                }
            }
            while (true) {
                report(
                        node,
                        failing.entrySet().stream()
                                .filter(one -> one.getValue().getAsBoolean())
                                .map(Map.Entry::getKey)
                                .toList());
                TimeUnit.SECONDS.sleep(REPORT_SECONDS);
            }
        }));
        System.out.println(
                "loaded " + byNode.values().stream().mapToInt(List::size).sum() + " hooks from " + file);
        Exception failure = failures.take();
        System.err.println("lockstep: " + failure.getMessage());
        return failure instanceof InvalidConfiguration ? ExitCode.NEEDS_OPERATOR : ExitCode.FAILED;
    }

    @FunctionalInterface
    private interface Endless {
        void run() throws IOException, InvalidConfiguration, InterruptedException;
    }

    /// Runs `work` on a new thread, and adds any failure to `failures`. Each folder has its own threads, so a
    /// node that is down or busy delays only its own hooks.
    private static void inBackground(String name, Queue<Exception> failures, Endless work) {
        Thread.ofVirtual().name(name).start(() -> {
            try {
                work.run();
            } catch (InvalidConfiguration wrong) {
                failures.add(wrong);
            } catch (IOException | RuntimeException failed) {
                failures.add(new IOException(name + ": " + failed.getMessage(), failed));
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
            }
        });
    }

    /// Refuses a hooks file that is inside the replicated folder. Otherwise, anyone who can write to the folder
    /// could run commands on this server.
    private void requireNotReplicated(ApiClient.Connection node)
            throws IOException, InvalidConfiguration, InterruptedException {
        Path folder = Path.of(node.patiently("/v1/status").as(NodeStatus.class).folder());
        if (file.toRealPath().startsWith(folder.toRealPath())) {
            throw replicated();
        }
    }

    private InvalidConfiguration replicated() {
        return new InvalidConfiguration(file + " is inside the replicated folder, so any server could change the"
                + " hooks. Move the hooks file out of the folder");
    }

    /// Reports failing hooks to the node, so that `lockstep status` shows them on every server.
    private static void report(ApiClient.Connection node, List<String> failing) throws InterruptedException {
        try {
            node.open().post("/v1/hooks", new RequestBodies.HookReport(failing), REPORT_MAX);
        } catch (IOException silent) {
            // Ignore the error, because the next report is sent within 10 seconds.
        }
    }
}

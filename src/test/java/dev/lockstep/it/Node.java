package dev.lockstep.it;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.members.Peers;
import dev.lockstep.disk.state.CheckedFile;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.interfaces.node.config.NodeConfig;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/// One node of a test cluster: its folder, its state directory and, while it runs, its process. Not thread-safe.
final class Node {
    /// A node gives up after 80 s, so a longer shutdown is a hang.
    private static final Duration TERM_PATIENCE = Duration.ofSeconds(90);

    private static final int TAIL_LINES = 60;
    private static final int TICKS_PER_SECOND = 100;

    private final Path home;
    private final String id;
    private final String peers;
    private final String http;
    private final List<String> flags;
    private final HttpApiClient httpApi;
    private @Nullable Process process;
    private boolean isStopped;
    private boolean isEmbedded;
    private boolean hasKey;
    private List<String> options = List.of();
    private Path output;
    private List<String> nextFlags = List.of();
    private List<String> runningFlags = List.of();

    /// @param flags additional flags for the node's JVM
    Node(Path home, String id, String peers, String http, List<String> flags) {
        this.flags = List.copyOf(flags);
        this.home = home;
        this.output = home;
        this.id = id;
        this.peers = peers;
        this.http = http;
        this.httpApi = new HttpApiClient(http);
    }

    String id() {
        return id;
    }

    Path folder() {
        return home.resolve(id);
    }

    Path state() {
        return home.resolve(".lockstep").resolve(id);
    }

    /// Returns the first line of the state directory's version, such as `format 4`.
    String stateFormat() throws IOException {
        return CheckedFile.read(state(), "format")
                .orElseThrow()
                .lines()
                .findFirst()
                .orElseThrow();
    }

    /// Returns the address of the HTTP API, as `host:port`.
    String http() {
        return http;
    }

    HttpApiClient httpApi() {
        return httpApi;
    }

    JsonNode status() throws IOException, InterruptedException {
        return httpApi.status();
    }

    long commitIndex() throws IOException, InterruptedException {
        return status().get("commitIndex").asLong();
    }

    List<String> arguments() {
        return Stream.concat(
                        Stream.of(
                                "node", "--id", id, "--folder", folder().toString(), "--peers", peers, "--http", http),
                        options.stream())
                .toList();
    }

    /// Sets additional command-line options, which apply from the next start of the node's process.
    void setOptions(String... more) {
        options = List.of(more);
    }

    /// @param more additional JVM flags, which apply from the next start
    void startWith(List<String> more) {
        nextFlags = List.copyOf(more);
    }

    /// Returns whether the node is running, and was started with exactly these flags from [#startWith].
    boolean runsWith(List<String> more) {
        return isAlive() && runningFlags.equals(more);
    }

    /// From now on, [#start] runs the node as an [EmbeddedNode].
    void embed() {
        isEmbedded = true;
    }

    /// From now on, [#start] runs the node as an [EmbeddedNode] whose state directory was set up by `init` or `join`.
    void embedWithKey() {
        isEmbedded = true;
        hasKey = true;
    }

    /// Returns the address at which the other nodes reach this node.
    Address address() throws InvalidConfiguration {
        return Objects.requireNonNull(Peers.parse(peers).addresses().get(new NodeId(id)));
    }

    /// Starts the node. Every start uses the same command-line arguments.
    void start() throws IOException {
        if (isEmbedded) {
            startEmbedded();
        } else {
            startUnder(List.of());
        }
    }

    /// Starts the node as a separate process through a wrapper command, such as `setpriv`. The wrapper must
    /// `exec` its arguments, so that the process ID does not change.
    void startUnder(List<String> prefix) throws IOException {
        prepareStart();
        List<String> command = new ArrayList<>(prefix);
        command.addAll(
                Launch.program(Stream.concat(flags.stream(), nextFlags.stream()).toList(), arguments()));
        ProcessBuilder builder = new ProcessBuilder(command).directory(home.toFile());
        builder.environment().put("MALLOC_ARENA_MAX", "2");
        builder.environment().put("LC_ALL", "C.UTF-8");
        isStopped = false;
        runningFlags = nextFlags;
        process = builder.redirectErrorStream(true)
                .redirectOutput(Redirect.appendTo(log().toFile()))
                .start();
    }

    private void startEmbedded() throws IOException {
        prepareStart();
        try {
            NodeConfig config =
                    new NodeConfig(new NodeId(id), folder(), state(), Peers.parse(peers), Address.parse(http));
            process = new EmbeddedNode(
                    hasKey ? new NodeConfig(config.home(), address(), config.http(), config.tuning()) : config, log());
        } catch (InvalidConfiguration invalid) {
            throw new IllegalStateException(invalid);
        }
    }

    private void prepareStart() throws IOException {
        if (isAlive()) {
            throw new IllegalStateException(id + " is running");
        }
        Files.createDirectories(folder());
    }

    boolean isAlive() {
        return process != null && process.isAlive();
    }

    /// Returns whether the process is alive and not paused by [#stop].
    boolean isRunning() {
        return isAlive() && !isStopped;
    }

    void kill9() throws InterruptedException {
        if (process instanceof EmbeddedNode && isAlive()) {
            throw new IllegalStateException(id + " is embedded, so it cannot be killed");
        }
        discard();
    }

    /// Stops the node in the quickest way, after a test.
    void discard() throws InterruptedException {
        if (process != null) {
            process.destroyForcibly().waitFor();
        }
    }

    /// Sends SIGTERM, and waits until the node has exited.
    Shell.Ended term() throws InterruptedException {
        long start = System.nanoTime();
        running().destroy();
        return ended(start);
    }

    /// Waits until the process has exited by itself.
    Shell.Ended awaitEnd() throws InterruptedException {
        return ended(System.nanoTime());
    }

    private Shell.Ended ended(long start) throws InterruptedException {
        if (!running().waitFor(TERM_PATIENCE.toMillis(), TimeUnit.MILLISECONDS)) {
            throw new AssertionError(id + " has not ended after " + TERM_PATIENCE + "\n" + logTail());
        }
        return new Shell.Ended(running().exitValue(), logTail(), Duration.ofNanos(System.nanoTime() - start));
    }

    private Process running() {
        if (process == null) {
            throw new IllegalStateException(id + " was never started");
        }
        return process;
    }

    /// Pauses the process with SIGSTOP. Its connections remain open.
    void stop() throws IOException, InterruptedException {
        signal("STOP");
        isStopped = true;
        // SIGSTOP takes effect only when the kernel schedules the receiving thread, so wait for the process to
        // stop.
        Await.until(
                id() + " is stopped",
                Duration.ofMinutes(1),
                () -> Files.readString(proc("stat")).contains(") T "));
    }

    void cont() throws IOException, InterruptedException {
        signal("CONT");
        isStopped = false;
    }

    private void signal(String name) throws IOException, InterruptedException {
        Shell.in(home, "kill -" + name + " " + running().pid());
    }

    long residentBytes() throws IOException {
        try (Stream<String> lines = Files.lines(proc("status"))) {
            String line = lines.filter(l -> l.startsWith("VmRSS:")).findFirst().orElseThrow();
            return Long.parseLong(line.replaceAll("\\D", "")) * 1024;
        }
    }

    /// Returns the processor time that all threads have used since the start, in user and kernel mode.
    Duration processorTime() throws IOException {
        String stat = Files.readString(proc("stat"));
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        // These are utime and stime, fields 14 and 15 in proc(5). The array starts at field 3.
        long ticks = Long.parseLong(fields[11]) + Long.parseLong(fields[12]);
        return Duration.ofMillis(ticks * 1000 / TICKS_PER_SECOND);
    }

    /// Limits the number of file descriptors that the running process may have open. Only the soft limit is
    /// changed, because raising the hard limit again would require privileges.
    void limitDescriptors(int count) throws IOException, InterruptedException {
        Shell.in(home, "prlimit --pid " + running().pid() + " --nofile=" + count + ":");
    }

    /// @param bytes the maximum size of a file that the process may write: a number, or `unlimited`
    void limitFileSize(String bytes) throws IOException, InterruptedException {
        Shell.in(home, "prlimit --pid " + running().pid() + " --fsize=" + bytes + ":");
    }

    private Path proc(String file) {
        return Path.of("/proc", Long.toString(running().pid()), file);
    }

    Path log() {
        return output.resolve(id + ".out");
    }

    /// Sets the directory for the output of the process, from the next start. By default, the output is stored
    /// next to the folder.
    void writeTo(Path directory) {
        output = directory;
    }

    /// Returns the last lines of the process's output, and of the log file in its state directory.
    String logTail() {
        List<String> out = new ArrayList<>();
        out.add("--- " + id + (isAlive() ? " (alive" + (isStopped ? ", stopped)" : ")") : " (dead)"));
        for (Path file : List.of(log(), state().resolve("log"))) {
            if (Files.isRegularFile(file)) {
                out.add("--- " + file);
                out.addAll(tail(file));
            }
        }
        return String.join("\n", out);
    }

    /// Runs `jcmd` commands in the node's JVM.
    void diagnose(String... commands) throws IOException, InterruptedException {
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        Path script = Files.write(home.resolve(id + ".jcmd"), List.of(commands));
        Shell.run(home, List.of(jcmd, Long.toString(running().pid()), "-f", script.toString()), TERM_PATIENCE);
    }

    /// Returns a thread dump, including the locks that the threads wait for, or the reason why no dump is
    /// available.
    String threads() {
        if (process instanceof EmbeddedNode) {
            return "--- " + id + " is embedded";
        }
        Path dump = home.resolve(id + ".threads");
        try {
            diagnose("Thread.dump_to_file -overwrite " + dump);
            return "--- threads of " + id + "\n" + Files.readString(dump);
        } catch (IOException | IllegalStateException e) {
            return "--- no threads of " + id + ": " + e;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return "interrupted";
        }
    }

    private static List<String> tail(Path file) {
        try {
            List<String> lines =
                    Files.readString(file, StandardCharsets.ISO_8859_1).lines().toList();
            return lines.subList(Math.max(0, lines.size() - TAIL_LINES), lines.size());
        } catch (IOException e) {
            return List.of("unreadable: " + e);
        }
    }
}

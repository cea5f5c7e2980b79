package dev.lockstep.it;

import dev.lockstep.base.failpoint.FailPoint;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// One simulated server of [Servers]. Commands run on it as if an administrator had typed them in its terminal.
/// Not thread-safe.
final class Server {
    private static final Duration START_PATIENCE = Duration.ofMinutes(1);
    private static final Duration COMMAND_PATIENCE = Duration.ofMinutes(2);

    private final Path home;
    private final String namespace;
    private final int number;
    private String address = "";
    private String logLevel = "INFO";
    private boolean isFar;
    private List<String> flags = List.of();
    private @Nullable Process process;

    Server(Path parent, String namespace, int number) throws IOException {
        this.home = Files.createDirectories(parent.resolve("server" + number));
        this.namespace = namespace;
        this.number = number;
        Files.createDirectories(folder());
    }

    String namespace() {
        return namespace;
    }

    int number() {
        return number;
    }

    Path folder() {
        return home.resolve("shared");
    }

    Path state() {
        return home.resolve(".lockstep/shared");
    }

    /// Enables debug logging, from the next start of the node.
    void logDetails() {
        logLevel = "DEBUG";
    }

    /// Makes the node treat all links to its peers as high-latency (WAN) links, from its next start.
    void treatPeersAsRemote() {
        isFar = true;
    }

    /// Makes the node run with [Launch#BOTH_COMPILERS], from its next start.
    void useBothCompilers() {
        flags = Launch.BOTH_COMPILERS;
    }

    /// Assigns an action to a fail point, from the next start of the node.
    void inject(FailPoint point, String action) {
        flags = List.of("-Dlockstep.failpoints=" + point + "=" + action);
    }

    Path configuration() {
        return home.resolve("lockstep.toml");
    }

    /// Returns the server's IP address, without a port.
    String address() {
        return address;
    }

    /// Gives the server another IP address in the test network. A process that listens on the old address no
    /// longer receives anything.
    ///
    /// @param last the last octet of the new address
    void moveTo(int last) throws IOException, InterruptedException {
        address = "10.0.0." + last;
        Shell.in(home, """
                ip -n %1$s address flush dev eth0
                ip -n %1$s address add %2$s/24 dev eth0
                ip -n %1$s route replace default via 10.0.0.254
                """.formatted(namespace, address));
    }

    /// Wraps a command so that it runs in the server's network namespace and with the server's host name.
    private List<String> inside(List<String> command) {
        List<String> whole = new ArrayList<>(List.of("ip", "netns", "exec", namespace, "unshare", "--uts"));
        whole.addAll(List.of("sh", "-c", "echo \"$0\" > /proc/sys/kernel/hostname; exec \"$@\"", toString()));
        whole.addAll(List.of("env", "LOCKSTEP_CONFIG=" + configuration(), "MALLOC_ARENA_MAX=2"));
        whole.addAll(command);
        return whole;
    }

    /// Runs a Lockstep command that exits by itself.
    Shell.Ended run(String... arguments) throws IOException, InterruptedException {
        return Shell.run(home, inside(Launch.program(List.of(arguments))), COMMAND_PATIENCE);
    }

    /// Like [#run], but first runs a script in a private mount namespace. The script can make changes that only
    /// this command sees, such as mounting other files in `/etc`.
    Shell.Ended runAfter(String script, String... arguments) throws IOException, InterruptedException {
        List<String> command =
                new ArrayList<>(List.of("unshare", "--mount", "bash", "-euc", script + "exec \"$@\"", "-"));
        command.addAll(Launch.program(List.of(arguments)));
        return Shell.run(home, inside(command), COMMAND_PATIENCE);
    }

    /// Runs a bash script on the server, and returns its output.
    String shell(String script) throws IOException, InterruptedException {
        Shell.Ended ended = Shell.run(home, inside(List.of("bash", "-eu", "-c", script)), COMMAND_PATIENCE);
        return ended.output();
    }

    /// Runs a Lockstep command, asserts that it succeeds, and returns its output.
    String done(String... arguments) throws IOException, InterruptedException {
        Shell.Ended ended = run(arguments);
        if (ended.code() != 0) {
            throw new AssertionError(
                    this + ": exit " + ended.code() + " of " + List.of(arguments) + "\n" + ended.output());
        }
        return ended.output().strip();
    }

    /// Runs `lockstep invite`, and returns the printed command with which another server can join.
    String invite() throws IOException, InterruptedException {
        return done("invite");
    }

    /// Starts a command that keeps running as a node, such as `init`, and waits until the node is running.
    void start(String... arguments) throws IOException {
        begin(arguments);
        awaitLine(" runs: ");
    }

    /// Like [#start], but does not wait for the node.
    void begin(String... arguments) throws IOException {
        if (process != null && process.isAlive()) {
            throw new IllegalStateException(this + " is running");
        }
        Files.deleteIfExists(output());
        ProcessBuilder builder = new ProcessBuilder(inside(Launch.program(flags, List.of(arguments))));
        builder.environment().put("LC_ALL", "C.UTF-8");
        builder.environment().put("LOCKSTEP_LOG", logLevel);
        if (isFar) {
            builder.environment().put("JDK_JAVA_OPTIONS", "-Dlockstep.nearNanos=0");
        }
        process = builder.directory(home.toFile())
                .redirectErrorStream(true)
                .redirectOutput(Redirect.to(output().toFile()))
                .start();
    }

    /// Joins a cluster with the command that `lockstep invite` printed on another server, and waits until this
    /// server is a voter.
    void join(String invitation) throws IOException {
        beginToJoin(invitation);
        awaitLine("this node votes");
    }

    void beginToJoin(String invitation) throws IOException {
        begin(joining(invitation));
    }

    /// @return the arguments of the join command in `invitation`, followed by this server's folder, `--yes` and
    ///     the arguments in `more`
    String[] joining(String invitation, String... more) {
        String[] printed = invitation.split(" ");
        if (!printed[0].equals("lockstep")) {
            throw new AssertionError("not a command: " + invitation);
        }
        return Stream.of(
                        Arrays.stream(printed).skip(1),
                        Stream.of("--folder", folder().toString(), "--yes"),
                        Stream.of(more))
                .flatMap(words -> words)
                .toArray(String[]::new);
    }

    /// Waits until the output of the most recently started process contains the text.
    void awaitLine(String text) {
        Await.until(
                this + " says \"" + text + "\" or has ended", START_PATIENCE, () -> log().contains(text) || !isAlive());
        if (!log().contains(text)) {
            throw new AssertionError(this + " has ended without saying \"" + text + "\"\n" + log());
        }
    }

    boolean isAlive() {
        return process != null && process.isAlive();
    }

    /// Waits until the process has exited by itself.
    ///
    /// @return the output of the process
    String awaitEnd() {
        Await.until(this + " has ended", START_PATIENCE, () -> !isAlive());
        return log();
    }

    /// Returns the exit status of the most recently started process, which must have exited.
    int exitStatus() {
        return Objects.requireNonNull(process).exitValue();
    }

    /// Sends SIGTERM, and waits until the process has exited.
    void stop() throws InterruptedException {
        if (process != null) {
            process.destroy();
            process.waitFor();
        }
    }

    void kill() throws InterruptedException {
        if (process != null) {
            process.destroyForcibly().waitFor();
        }
    }

    private Path output() {
        return home.resolve("output");
    }

    /// Returns the output of the most recently started process.
    String log() {
        try {
            return Files.readString(output());
        } catch (IOException unwritten) {
            return "";
        }
    }

    @Override
    public String toString() {
        return "server" + number;
    }
}

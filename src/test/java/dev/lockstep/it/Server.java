package dev.lockstep.it;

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

/// One of the [Servers]: commands run on it as someone at its terminal runs them. Used by one test thread.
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

    /// From its next start on.
    void logDetails() {
        logLevel = "DEBUG";
    }

    /// From its next start on, its node takes all others for far.
    void beFar() {
        isFar = true;
    }

    /// From its next start on, its node runs with [Launch#BOTH_COMPILERS].
    void useBothCompilers() {
        flags = Launch.BOTH_COMPILERS;
    }

    Path configuration() {
        return home.resolve("lockstep.toml");
    }

    /// Without port.
    String address() {
        return address;
    }

    /// Takes another address of the common network; who listens at the old one hears nothing more.
    ///
    /// @param last part of the address
    void moveTo(int last) throws IOException, InterruptedException {
        address = "10.0.0." + last;
        Shell.in(home, """
                ip -n %1$s address flush dev eth0
                ip -n %1$s address add %2$s/24 dev eth0
                ip -n %1$s route replace default via 10.0.0.254
                """.formatted(namespace, address));
    }

    /// In the server's namespace and under its host name.
    private List<String> inside(List<String> command) {
        List<String> whole = new ArrayList<>(List.of("ip", "netns", "exec", namespace, "unshare", "--uts"));
        whole.addAll(List.of("sh", "-c", "echo \"$0\" > /proc/sys/kernel/hostname; exec \"$@\"", toString()));
        whole.addAll(List.of("env", "LOCKSTEP_CONFIG=" + configuration(), "MALLOC_ARENA_MAX=2"));
        whole.addAll(command);
        return whole;
    }

    /// Runs a command of Lockstep that ends by itself.
    Shell.Ended run(String... arguments) throws IOException, InterruptedException {
        return Shell.run(home, inside(Launch.program(List.of(arguments))), COMMAND_PATIENCE);
    }

    /// As [#run], after a script for what only this command is to see, such as other files in `/etc`.
    Shell.Ended runAfter(String script, String... arguments) throws IOException, InterruptedException {
        List<String> command =
                new ArrayList<>(List.of("unshare", "--mount", "bash", "-euc", script + "exec \"$@\"", "-"));
        command.addAll(Launch.program(List.of(arguments)));
        return Shell.run(home, inside(command), COMMAND_PATIENCE);
    }

    /// Runs another program.
    String shell(String script) throws IOException, InterruptedException {
        Shell.Ended ended = Shell.run(home, inside(List.of("bash", "-eu", "-c", script)), COMMAND_PATIENCE);
        return ended.output();
    }

    /// Runs a command of Lockstep that has to succeed.
    String done(String... arguments) throws IOException, InterruptedException {
        Shell.Ended ended = run(arguments);
        if (ended.code() != 0) {
            throw new AssertionError(
                    this + ": exit " + ended.code() + " of " + List.of(arguments) + "\n" + ended.output());
        }
        return ended.output().strip();
    }

    /// The command that lets another server in.
    String invite() throws IOException, InterruptedException {
        return done("invite");
    }

    /// Starts a command that goes on as a node, and waits until the node runs.
    void start(String... arguments) throws IOException {
        begin(arguments);
        awaitLine(" runs: ");
    }

    /// As [#start], without waiting.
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

    /// Runs the command that another server printed, with the folder added, and waits until this one votes.
    void join(String invitation) throws IOException {
        beginToJoin(invitation);
        awaitLine("this node votes");
    }

    void beginToJoin(String invitation) throws IOException {
        begin(joining(invitation));
    }

    /// @return the arguments of the printed command, and those that say what joins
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

    /// Waits until the process that was started last has written the text.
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

    /// Waits until the process has ended by itself.
    ///
    /// @return what it wrote
    String awaitEnd() {
        Await.until(this + " has ended", START_PATIENCE, () -> !isAlive());
        return log();
    }

    /// Of the process that was started last, and has ended.
    int exitStatus() {
        return Objects.requireNonNull(process).exitValue();
    }

    /// Sends SIGTERM and waits for the end.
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

    /// What the process that was started last has written.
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

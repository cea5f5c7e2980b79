package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests `lockstep lock` and `lockstep once` through the launcher, and the hooks that use locks.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class LocksIT {
    @RegisterExtension
    static final SharedCluster SHARED = new SharedCluster();

    private static final Duration SOON = Duration.ofMinutes(2);
    private static final int INCREMENTS = 50;

    private final LocalCluster cluster = SHARED.cluster();
    /// The scripts of the test, with the files that hold their output.
    private final Map<Process, Path> outputs = new HashMap<>();

    /// A directory outside the folders, which the scripts know as `$OUT`.
    @TempDir
    private Path outside;

    @AfterEach
    void stopScripts() {
        outputs.keySet().forEach(Process::destroyForcibly);
    }

    @Test
    void counterIsExactWhileTheLeaderIsKilledAndRestarted() throws Exception {
        Area area = SHARED.area();
        run(area, 1, "echo 0 >counter");
        List<Process> servers = new ArrayList<>();
        for (Node node : cluster.nodes()) {
            servers.add(start(area, node, """
                    touch "$OUT/$NODE"
                    while [ "$(wc -l <"$OUT/$NODE")" -lt %d ]; do
                      curl --silent --fail --retry 100 --retry-delay 1 --retry-all-errors "$LOCKSTEP_API/readyz"
                      lockstep lock ./counter -- sh -c 'echo $(($(cat counter) + 1)) >counter; echo >>"$OUT/$NODE"' || true
                    done
                    """.formatted(INCREMENTS)));
        }
        for (int increments : List.of(30, 80)) {
            Await.until(increments + " increments", SOON.multipliedBy(2), () -> recorded() >= increments);
            Node leader = cluster.leader();
            leader.kill9();
            leader.start();
            cluster.awaitReady();
        }
        for (Process server : servers) {
            assertThat(server.waitFor()).as(output(server)).isZero();
        }

        cluster.awaitSame(SOON);
        assertThat(recorded()).isEqualTo(3 * INCREMENTS);
        assertThat(area.on(1).toFile().list()).containsExactly("counter");
        assertThat(area.on(1).resolve("counter")).hasContent(Integer.toString(3 * INCREMENTS));
    }

    private int recorded() throws IOException {
        return lines("node1").size() + lines("node2").size() + lines("node3").size();
    }

    @Test
    void commandGetsStreamsSignalsTokenAndEnvironment() throws Exception {
        Area area = SHARED.area();
        assertThat(run(area, 1, """
                echo in | LC_ALL=C lockstep lock ./a -- sh -c 'cat; echo "$LC_ALL $1" >&2; env | grep -c "SAVED\\|SIGNUM"; exit 7' - '--x y' || echo $?
                lockstep lock ./a -- no-such-program 2>/dev/null || echo $?
                lockstep lock ./a --children-timeout 0 -- sh -c 'sleep 1000 & echo $! >"$OUT/left"'
                """)).isEqualTo("""
in
C --x y
0
7
127
lockstep: child processes of the command were stopped, because they were still running 0 s after it had exited; see --children-timeout
""");
        assertThat(isAlive("left")).isFalse();

        Process wrapper = start(area, cluster.node(2), """
                exec lockstep lock ./a -- bash -c 'trap "echo USR2" USR2; trap "exit 9" TERM
                  echo $LOCKSTEP_TOKEN >"$OUT/token"; while :; do read -rt 1 <> <(:); done' >"$OUT/said"
                """);
        Await.until("the command runs", SOON, () -> !lines("token").isEmpty());
        assertThat(
                        run(
                                area,
                                3,
                                "lockstep lock ./a --nonblock -- true || echo $?; lockstep locks; lockstep status; curl -s $LOCKSTEP_API/metrics"))
                .containsPattern("on node2 has held it for \\d+ s\n4\n")
                .containsPattern(area.name() + "/a +\\S+ +node2 +\\d+ s +"
                        + lines("token").getFirst())
                .contains("Lock " + area.name() + "/a: ", "lockstep_locks_held 1");
        // systemd also sends SIGTERM to the watchdog when it stops a service.
        Shell.in(outside, "pkill -TERM --parent " + wrapper.pid() + " --full 'watchdog [0-9]+$'");
        Shell.in(outside, "kill -USR2 " + wrapper.pid());
        Await.until("the command has the signal", SOON, () -> lines("said").contains("USR2"));
        wrapper.toHandle().destroy();
        assertThat(wrapper.waitFor()).isEqualTo(9);
        assertThat(run(area, 3, "lockstep lock ./a --nonblock -- echo free")).isEqualTo("free\n");
    }

    /// The failures run at the same time, because each has to wait for a lease to end.
    @Test
    void commandIsStoppedAndAnotherServerGetsTheLockIfTheHolderFails() throws Exception {
        Area area = SHARED.area();
        String hold =
                "ulimit -c 0; exec lockstep lock ./%1$s -- sh -c 'trap \"\" TERM; echo saved >%1$s; sleep 1000 & echo $! >\"$OUT/%1$s\"; wait'";
        Process killed = start(area, cluster.node(1), hold.formatted("killed"));
        Process quit = start(area, cluster.node(1), hold.formatted("quit"));
        Process paused = start(area, cluster.node(1), hold.formatted("paused"));
        Process cutOff = start(area, cluster.node(3), hold.formatted("cut-off"));
        for (String name : List.of("killed", "quit", "paused", "cut-off")) {
            Await.until(name + " runs", SOON, () -> !lines(name).isEmpty());
        }
        String next =
                "lockstep lock ./%1$s %2$s -- sh -c '! grep -qs \") [^Z]\" /proc/$(cat \"$OUT/%1$s\")/stat && %3$s'";

        killed.destroyForcibly();
        Shell.in(outside, "kill -QUIT " + quit.pid());
        Shell.in(outside, "kill -STOP " + paused.pid());
        cluster.node(3).kill9();
        List<Process> successors = List.of(
                start(area, cluster.node(2), next.formatted("killed", "", "grep saved killed")),
                start(area, cluster.node(2), next.formatted("quit", "", "grep saved quit")),
                start(area, cluster.node(2), next.formatted("paused", "", "grep saved paused")),
                start(area, cluster.node(2), next.formatted("cut-off", "--takeover", "true")));

        assertThat(cutOff.waitFor()).isEqualTo(4);
        assertThat(isAlive("killed")).isFalse();
        assertThat(quit.waitFor()).isEqualTo(131);
        assertThat(output(quit)).isEmpty();
        for (Process successor : successors) {
            assertThat(successor.waitFor()).as(output(successor)).isZero();
        }
        Shell.in(outside, "kill -CONT " + paused.pid());
        assertThat(paused.waitFor()).isEqualTo(4);
    }

    @Test
    void ordinaryUserCanLockOnlyAPathThatTheUserMayWrite() throws Exception {
        assumeTrue("root".equals(System.getProperty("user.name")), "only root can act as another user");
        Area area = SHARED.area();
        String answers = run(area, 1, """
                (while [ "$PWD" != /tmp ] && [ "$PWD" != / ]; do chmod o+x .; cd ..; done)
                install -d -m 777 open && install -d -m 755 closed && ln -s . link && lockstep sync >/dev/null
                for request in open/acquire open/abandon closed/acquire link/open/acquire link/open/abandon link/closed/acquire; do
                  setpriv --reuid 65534 --regid 65534 --clear-groups curl -s -o /dev/null -w '%{http_code} ' \\
                    --json '{"action":"'${request##*/}'","id":"0123456789abcdef"}' "$LOCKSTEP_API/v1/locks/${PWD##*/}/${request%/*}"
                done
                mode=$(stat -c %a ..); chmod 777 ..
                setpriv --reuid 65534 --regid 65534 --clear-groups curl -s -o /dev/null -w '%{http_code}' \\
                  --json '{"action":"acquire","id":"0123456789abcdef"}' "$LOCKSTEP_API/v1/locks/.hooks/reload"
                chmod "$mode" ..
                """);

        assertThat(answers).isEqualTo("200 200 403 200 200 403 403");
    }

    @Test
    void serverThatCannotGetTheFilesLetsAnotherServerGoFirst() throws Exception {
        Area area = SHARED.area();
        run(area, 1, "echo old >f; lockstep sync --all");
        Process stuck;
        // A file is not replaced while a program has it open for writing.
        try (OutputStream _ = Files.newOutputStream(area.on(2).resolve("f"), StandardOpenOption.APPEND)) {
            run(area, 1, "echo new >f; lockstep sync");
            stuck = start(area, cluster.node(2), "exec lockstep lock ./f --verbose -- grep new f");
            Await.until("node2 waits for the file", SOON, () -> output(stuck).contains("open for writing"));

            assertThat(run(area, 1, "lockstep lock ./f --timeout 100 -- cat f")).endsWith("new\n");
        }
        assertThat(stuck.waitFor()).as(output(stuck)).isZero();
    }

    @Test
    void recipesOfTheManualWork() throws Exception {
        Area area = SHARED.area();
        Files.writeString(outside.resolve("report"), "#!/bin/sh\necho $NODE >>\"$OUT/reports\"\n");
        Shell.in(outside, "chmod +x report; echo secret >password; mkdir data; echo payroll >data/file");
        run(
                area,
                1,
                "git init -q --bare -b main app.git; restic -q init --repo backups --password-file $OUT/password; lockstep sync --all");

        List<Process> servers = new ArrayList<>();
        for (Node node : cluster.nodes()) {
            servers.add(start(
                    area,
                    node,
                    String.join(
                            "\n",
                            recipe("nightly", area.on(node)).replace("/usr/local/bin/report", "$OUT/report")
                                    + " >>\"$OUT/mail\" 2>&1",
                            recipe("backups", area.on(node))
                                    .replace("/etc/restic/password", "$OUT/password")
                                    .replace("/var/www", "$OUT/data"),
                            "git init -q -b main $OUT/$NODE; cd $OUT/$NODE; git remote add origin " + area.on(node)
                                    + "/app.git",
                            recipe("app.git", area.on(node)),
                            "git -c user.name=x -c user.email=x@x commit -q --allow-empty -m $NODE",
                            "! git push -q origin main || echo $NODE >>$OUT/pushed")));
        }
        for (Process server : servers) {
            assertThat(server.waitFor()).as(output(server)).isZero();
        }

        cluster.awaitSame(SOON);
        assertThat(lines("reports")).hasSize(1);
        assertThat(lines("mail")).isEmpty();
        assertThat(lines("pushed")).hasSize(1);
        assertThat(run(area, 2, "git -C app.git fsck --strict --no-dangling; git -C app.git log --format=%s"))
                .isEqualTo(lines("pushed").getFirst() + "\n");
        assertThat(area.on(3).resolve("backups/snapshots").toFile().list()).hasSize(1);
    }

    /// Returns the line of docs/locks.md that uses this lock, without the schedule of a crontab.
    private static String recipe(String lock, Path folder) throws IOException {
        return Files.readAllLines(Path.of("docs/locks.md")).stream()
                .filter(line -> line.startsWith("    ") && line.contains("/srv/shared/" + lock + " "))
                .map(line -> line.strip().replaceFirst("^[0-9* ]+root ", "").replace("/srv/shared", folder.toString()))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void hooksRunOnOneServerOrOnOneServerAtATime() throws Exception {
        Area area = SHARED.area();
        Files.writeString(outside.resolve("hooks.toml"), """
                [single]
                paths = ["/%1$s/"]
                servers = "one"
                run = 'wc -l <"$LOCKSTEP_CHANGES" >>"$OUT/single"'
                [rolling]
                paths = ["/%1$s/"]
                servers = "one-at-a-time"
                run = 'echo begin >>"$OUT/rolling"; curl -s "$LOCKSTEP_API/v1/locks" >>"$OUT/locks"; echo end >>"$OUT/rolling"'
                """.formatted(area.name()));
        for (Node node : cluster.nodes()) {
            start(area, node, "exec lockstep hooks run --file $OUT/hooks.toml --state $OUT/$NODE >>$OUT/log");
            Await.until(
                    "the hooks run",
                    SOON,
                    () -> Optional.ofNullable(outside.resolve(node.id())
                                    .toFile()
                                    .list((_, name) -> name.matches("(single|rolling)(\\.json)?")))
                            .filter(names -> names.length == 2)
                            .isPresent());
        }

        Files.createFile(area.on(1).resolve("changed"));

        Await.until(
                "all servers are done",
                SOON,
                () -> lines("log").stream()
                                .filter(line -> line.contains(": done"))
                                .count()
                        == 6);
        assertThat(lines("single")).containsExactly("1");
        assertThat(lines("rolling")).containsExactly("begin", "end", "begin", "end", "begin", "end");
        assertThat(lines("locks").getFirst()).containsPattern("(?:.*\\.hooks/rolling){3}");
    }

    @Test
    void childrenKeepTheLockAndWaitersWriteNothingIntoTheLog() throws Exception {
        Area area = SHARED.area();
        run(area, 1, "mkdir -p 1/job 2; ln -s 1 site; mkfifo $OUT/go; lockstep sync --all");
        Process holder = start(
                area,
                cluster.node(1),
                "exec lockstep lock $PWD/site/job --children-timeout 5m -c '(echo >$OUT/held; cat $OUT/go >site/job/out) & exit 3'");
        Await.until("the child runs", SOON, () -> !lines("held").isEmpty());

        assertThat(
                        run(
                                area,
                                2,
                                "ln -sfn 2 site; cd site; lockstep lock -w 0.5 job true >>../log 2>&1 || echo $?; cat ../log; ln -sfn 1 ../site; lockstep sync --all >/dev/null"))
                .isEqualTo("4\n");
        Files.writeString(outside.resolve("go"), "whole\n");

        assertThat(holder.waitFor()).isEqualTo(3);
        assertThat(output(holder)).isEmpty();
        assertThat(run(area, 3, "lockstep lock -n site/job -c 'cat site/job/out'"))
                .isEqualTo("whole\n");
    }

    /// The second file comes into the watched directory with its parent.
    @ParameterizedTest
    @CsvSource({"in/d, true", "d, mv d in"})
    void hookRunsForALateFileWhenItArrivesAndForOtherFilesMeanwhile(String directory, String move) throws Exception {
        Area area = SHARED.area();
        run(area, 1, "mkdir in %1$s; echo old >%1$s/late; lockstep sync --all".formatted(directory));
        startHook(area, 2, "all", "cat in/d/late in/other | xargs >>$OUT/seen");

        try (OutputStream _ =
                Files.newOutputStream(area.on(2).resolve(directory + "/late"), StandardOpenOption.APPEND)) {
            run(area, 1, "echo new >%s/late; lockstep sync; %s; echo other >in/other".formatted(directory, move));
            Await.until(
                    "the hook has run for the other file",
                    SOON,
                    () -> lines("seen").contains("old other"));
        }

        Await.until(
                "the hook has run for the late file", SOON, () -> lines("seen").contains("new other"));
    }

    @Test
    void hookOnOneServerWaitsForTheOutputOfItsLastRunButNotForOtherFiles() throws Exception {
        Area area = SHARED.area();
        String append = "echo $(cat list) $NODE >$OUT/list; cp $OUT/list list";
        run(area, 1, "mkdir in; echo runs >list; echo old >unrelated; lockstep sync --all");
        Process first = startHook(area, 1, "one", append);

        try (OutputStream _ = Files.newOutputStream(area.on(2).resolve("unrelated"), StandardOpenOption.APPEND)) {
            Process second;
            try (OutputStream _ = Files.newOutputStream(area.on(2).resolve("list"), StandardOpenOption.APPEND)) {
                run(area, 1, "echo new >unrelated; lockstep sync; mkdir in/1");
                Await.until("the first run has ended", SOON, () -> output(first).contains(": done"));
                first.destroyForcibly().waitFor();
                second = startHook(area, 2, "one", append);
                run(area, 1, "mkdir in/2");
                Await.until(
                        "the second run waits", SOON, () -> output(second).contains("list is not in this folder yet"));
            }
            Await.until("the second run has ended", SOON, () -> output(second).contains(": done"));
        }

        assertThat(lines("list")).containsExactly("runs node1 node2");
    }

    /// Starts the hook service of one server, with a hook for the directory `in`.
    private Process startHook(Area area, int node, String servers, String script) throws IOException {
        Files.writeString(
                outside.resolve("hooks.toml"),
                "[%1$s]\npaths = ['/%1$s/in/']\nservers = '%2$s'\nrun = 'cd %1$s; %3$s'\n"
                        .formatted(area.name(), servers, script));
        Process service =
                start(area, cluster.node(node), "exec lockstep hooks run --file $OUT/hooks.toml --state $OUT/$NODE");
        Await.until(
                "the hook service runs",
                SOON,
                () -> Files.exists(outside.resolve("node" + node).resolve(area.name())));
        return service;
    }

    /// Starts a script in the test's directory on one server.
    private Process start(Area area, Node node, String script) throws IOException {
        Path output = Files.createTempFile(outside, "output", "");
        ProcessBuilder builder = new ProcessBuilder("bash", "-ec", script)
                .directory(area.on(node).toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        builder.environment()
                .merge("PATH", Path.of("").toAbsolutePath().toString(), (old, checkout) -> checkout + ":" + old);
        builder.environment()
                .putAll(Map.of(
                        "LOCKSTEP_API",
                        node.http(),
                        "LOCKSTEP_JAVA_OPTS",
                        System.getProperty("lockstep.it.flags", ""),
                        "NODE",
                        node.id(),
                        "OUT",
                        outside.toString(),
                        "XDG_CACHE_HOME",
                        outside.toString(),
                        "no_proxy",
                        "*"));
        Process process = builder.start();
        outputs.put(process, output);
        return process;
    }

    private String run(Area area, int node, String script) throws Exception {
        Process process = start(area, cluster.node(node), script);
        int status = process.waitFor();
        assertThat(status).as(output(process)).isZero();
        return output(process);
    }

    private String output(Process process) throws IOException {
        return Files.readString(Objects.requireNonNull(outputs.get(process)));
    }

    private List<String> lines(String name) throws IOException {
        return Files.exists(outside.resolve(name)) ? Files.readAllLines(outside.resolve(name)) : List.of();
    }

    /// Returns whether the process runs whose id is in this file. A zombie does not count.
    private boolean isAlive(String name) throws Exception {
        return !Shell.in(outside, "grep -s ') [^Z]' /proc/$(cat " + name + ")/stat || true")
                .isEmpty();
    }
}

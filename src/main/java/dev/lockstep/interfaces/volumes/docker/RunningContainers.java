package dev.lockstep.interfaces.volumes.docker;

import dev.lockstep.base.model.Escaped;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/// Finds the containers that have mounted a directory, by reading proc_pid_cgroup(5) and proc_pid_mountinfo(5).
/// The API of the Docker engine is unsuitable for two reasons. First, containers keep running after the engine
/// was killed. Second, connecting to the engine's socket makes systemd start the engine, even if an administrator
/// has stopped it. Thread-safe.
final class RunningContainers {
    /// Matches the container id in a cgroup path such as `/docker/ID` or `/system.slice/docker-ID.scope`.
    private static final Pattern CONTAINER_ID = Pattern.compile("[0-9a-f]{64}");

    private static final Pattern LINE = Pattern.compile("[^\n]+");
    private static final int SHORT_ID_LENGTH = 12;

    private final Path proc;
    private final Path engineState;

    /// One line of a mount table.
    ///
    /// @param root the mounted directory, as a path within its file system
    record TableLine(String device, String root, String point) {
        static TableLine parse(String line) {
            String[] words = line.split(" ", -1);
            return new TableLine(words[2], Escaped.decodeOctal(words[3]), Escaped.decodeOctal(words[4]));
        }
    }

    record Mounter(String container, TableLine mount) {}

    /// The mounts of all containers at one point in time.
    record MountSurvey(List<TableLine> own, List<Mounter> mounters) {
        /// Returns the containers that have mounted this directory or a path inside it.
        ///
        /// @param directory a path without symlinks
        /// @return the number of such mounts for each container id
        Map<String, Long> containersWith(Path directory) {
            String path = directory.toString();
            TableLine disk = own.stream()
                    .filter(line -> isWithin(path, line.point()))
                    .reduce((one, later) ->
                            later.point().length() >= one.point().length() ? later : one)
                    .orElse(null);
            if (disk == null) {
                return Map.of();
            }
            String root =
                    Path.of(disk.root(), path.substring(disk.point().length())).toString();
            return mounters.stream()
                    .filter(one -> one.mount().device().equals(disk.device())
                            && isWithin(one.mount().root(), root))
                    .distinct()
                    .collect(Collectors.groupingBy(Mounter::container, Collectors.counting()));
        }
    }

    /// @param engineState the `data-root` directory of the Docker engine
    RunningContainers(Path proc, Path engineState) {
        this.proc = proc;
        this.engineState = engineState;
    }

    static RunningContainers ofMachine() {
        return new RunningContainers(Path.of("/proc"), Path.of("/var/lib/docker"));
    }

    MountSurvey survey() throws IOException {
        List<Mounter> mounters = new ArrayList<>();
        Set<String> namespaces = new HashSet<>();
        try (DirectoryStream<Path> processes = Files.newDirectoryStream(proc, "[0-9]*")) {
            for (Path process : processes) {
                mounters.addAll(mountsOf(process, namespaces));
            }
        }
        return new MountSurvey(table(proc.resolve("self")), mounters);
    }

    /// @param namespaces the mount namespaces whose tables were already read; this method adds the namespace of
    ///     `process`
    private static List<Mounter> mountsOf(Path process, Set<String> namespaces) {
        try {
            Optional<String> container = CONTAINER_ID
                    .matcher(text(process.resolve("cgroup")))
                    .results()
                    .map(MatchResult::group)
                    .reduce((outer, inner) -> inner);
            if (container.isEmpty()) {
                return List.of();
            }
            String namespace = container.get() + Files.readSymbolicLink(process.resolve("ns/mnt"));
            if (namespaces.contains(namespace)) {
                return List.of();
            }
            List<TableLine> table = table(process);
            namespaces.add(namespace);
            return table.stream()
                    .map(line -> new Mounter(container.get(), line))
                    .toList();
        } catch (IOException ended) {
            return List.of();
        }
    }

    /// Returns the container name that `docker ps` shows. Returns the short id if the name cannot be read, for
    /// example because the engine uses a different `data-root`.
    String nameOf(String container) {
        String shortId = container.substring(0, SHORT_ID_LENGTH);
        try {
            String settings = text(engineState.resolve("containers/" + container + "/config.v2.json"));
            String name = JsonMapper.shared().readTree(settings).path("Name").asString("");
            return name.startsWith("/") ? name.substring(1) : shortId;
        } catch (IOException | JacksonException unknown) {
            return shortId;
        }
    }

    private static List<TableLine> table(Path process) throws IOException {
        // Split the table only at line feeds. The kernel escapes line feeds in paths, but a path can contain an
        // unescaped carriage return.
        return LINE.matcher(text(process.resolve("mountinfo")))
                .results()
                .map(line -> TableLine.parse(line.group()))
                .toList();
    }

    /// Reads a file as text. Invalid UTF-8 is replaced, so that one unusual path does not hide the other mounts.
    private static String text(Path file) throws IOException {
        return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    }

    private static boolean isWithin(String path, String directory) {
        return directory.equals("/") || path.equals(directory) || path.startsWith(directory + "/");
    }
}

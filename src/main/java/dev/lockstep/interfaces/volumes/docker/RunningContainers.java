package dev.lockstep.interfaces.volumes.docker;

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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/// Finds the containers that have a directory mounted, in proc_pid_cgroup(5) and proc_pid_mountinfo(5). The engine's
/// API is no substitute: containers outlive a killed engine, and a connection to its socket makes systemd start an
/// engine that somebody has stopped. Thread-safe.
final class RunningContainers {
    /// As in `/docker/ID` and `/system.slice/docker-ID.scope`.
    private static final Pattern CONTAINER_ID = Pattern.compile("[0-9a-f]{64}");

    private static final Pattern OCTAL = Pattern.compile("\\\\([0-7]{3})");
    private static final Pattern LINE = Pattern.compile("[^\n]+");
    private static final int SHORT_ID_LENGTH = 12;

    private final Path proc;
    private final Path engineState;

    /// A line of a mount table.
    ///
    /// @param root the mounted directory, as a path in its file system
    private record TableLine(String device, String root, String point) {
        static TableLine parse(String line) {
            String[] words = line.split(" ", -1);
            return new TableLine(words[2], unescaped(words[3]), unescaped(words[4]));
        }
    }

    private record Mounter(String container, TableLine mount) {}

    /// The mounts of all containers at one moment.
    static final class MountSurvey {
        private final List<TableLine> own;
        private final List<Mounter> mounters;

        private MountSurvey(List<TableLine> own, List<Mounter> mounters) {
            this.own = own;
            this.mounters = mounters;
        }

        /// The containers that have this directory mounted, or a part of it.
        ///
        /// @param directory without symlinks
        /// @return by the id of each, the number of these mounts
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

    /// @param engineState the engine's `data-root`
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

    /// @param namespaces those whose tables were read; gets that of this process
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

    /// The name that `docker ps` shows, or else the short id, as for an engine with another `data-root`.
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
        // The kernel escapes line feeds in paths, but not carriage returns.
        return LINE.matcher(text(process.resolve("mountinfo")))
                .results()
                .map(line -> TableLine.parse(line.group()))
                .toList();
    }

    /// Bytes that are no UTF-8 are replaced, so that one odd mount does not hide the others.
    private static String text(Path file) throws IOException {
        return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
    }

    private static boolean isWithin(String path, String directory) {
        return directory.equals("/") || path.equals(directory) || path.startsWith(directory + "/");
    }

    private static String unescaped(String text) {
        return OCTAL.matcher(text)
                .replaceAll(octal -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(octal.group(1), 8))));
    }
}

package dev.lockstep.interfaces.volumes;

import dev.lockstep.interfaces.volumes.Mounts.Held;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;

/// Stores the list of this machine's volume mounts in a local file. The code calls each mount a "use". Only one
/// process accesses the file. The file is not synced to disk, because no mount survives a reboot. Thread-safe.
final class LocalUsesFile {
    private final Path directory;
    private final Path file;
    private @Nullable List<Held> held;

    LocalUsesFile(Path directory) {
        this.directory = directory;
        this.file = directory.resolve("mounts.json");
    }

    synchronized List<Held> read() throws IOException {
        if (held == null) {
            held = Files.exists(file) ? load() : List.of();
        }
        return held;
    }

    /// @return false if a mount with this id is already listed for the volume
    synchronized boolean add(Held one) throws IOException {
        List<Held> next = new ArrayList<>(read());
        boolean isNew = next.stream().noneMatch(other -> is(other, one.name(), one.id()));
        if (isNew) {
            next.add(one);
            write(next);
        }
        return isNew;
    }

    synchronized void remove(VolumeName name, String id) throws IOException {
        List<Held> next = new ArrayList<>(read());
        if (next.removeIf(one -> is(one, name, id))) {
            write(next);
        }
    }

    private static boolean is(Held one, VolumeName name, String id) {
        return one.name().equals(name) && one.id().equals(id);
    }

    private List<Held> load() throws IOException {
        try {
            List<Held> loaded = new ArrayList<>();
            for (JsonNode one : JsonMapper.shared().readTree(Files.readString(file))) {
                loaded.add(new Held(
                        new VolumeName(one.path("volume").asString("")),
                        one.path("id").asString(""),
                        one.path("user").asString("")));
            }
            return List.copyOf(loaded);
        } catch (JacksonException | IllegalArgumentException wrong) {
            throw new IOException(
                    file + " is damaged: stop the containers that use volumes, and delete this file", wrong);
        }
    }

    private void write(List<Held> next) throws IOException {
        ArrayNode json = JsonMapper.shared().createArrayNode();
        next.forEach(one -> json.addObject()
                .put("volume", one.name().text())
                .put("id", one.id())
                .put("user", one.user()));
        Path staged = Files.writeString(Files.createDirectories(directory).resolve("mounts.new"), json + "\n");
        Files.move(staged, file, StandardCopyOption.ATOMIC_MOVE);
        held = List.copyOf(next);
    }
}

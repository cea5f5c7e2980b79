package dev.lockstep.interfaces.volumes;

import dev.lockstep.base.failure.Io;
import dev.lockstep.interfaces.volumes.NodeApi.Reading;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/// Reads and writes the record of each volume, which is the replicated file `volumes/.records/NAME.json`. A
/// record is changed only by compare-and-swap. If one machine mounts a volume while another machine removes it,
/// the order in the Raft log therefore decides which operation succeeds. Thread-safe.
final class VolumeRecords {
    private static final String DIRECTORY = VolumeName.TOP + "/.records";
    private static final String SUFFIX = ".json";

    /// The maximum number of attempts at a compare-and-swap. An attempt fails only when another writer succeeds,
    /// so this limit is reached only under very heavy contention.
    private static final int ATTEMPTS_MAX = 200;

    private final NodeApi node;
    /// Caches the metadata record of each volume, as [#all] last read it.
    private final Map<VolumeName, Recorded> listed = new ConcurrentHashMap<>();

    /// @param serial a counter of the writes to the record. The counter makes the content differ after every
    ///     write. Each write therefore creates a new revision, and any older compare-and-swap that is still in
    ///     flight fails.
    /// @param wholeAt the log index just before a removal began to delete files; 0 if no deletion has begun
    record Recorded(Volume volume, String revision, long serial, long wholeAt) {
        /// Returns the log index at which this revision of the volume's record was committed.
        long index() {
            return Long.parseLong(revision.substring(0, revision.indexOf('.')));
        }
    }

    VolumeRecords(NodeApi node) {
        this.node = node;
    }

    /// @param attempt reads and changes the metadata record of the volume, and returns false if it has to be repeated
    static void repeat(VolumeName name, Io.Supplier<Boolean> attempt) throws IOException {
        for (int i = 0; i < ATTEMPTS_MAX; i++) {
            if (attempt.get()) {
                return;
            }
        }
        throw new VolumeRefused(
                VolumeRefused.Reason.NOT_READY,
                "the volume " + name + " could not be updated because of too many concurrent changes; try again");
    }

    Optional<Recorded> read(VolumeName name, Reading reading) throws IOException {
        Optional<NodeApi.Document> document = node.read(path(name), reading);
        return document.isEmpty() ? Optional.empty() : Optional.of(parse(name, document.get()));
    }

    /// Returns the metadata records of all volumes, sorted by volume name. A damaged record is skipped, so that
    /// it does not affect other volumes.
    List<Recorded> all(Reading reading) throws IOException {
        List<Recorded> all = new ArrayList<>();
        for (Map.Entry<VolumeName, String> one : revisions("", reading).entrySet()) {
            Recorded known = listed.get(one.getKey());
            try {
                boolean isCurrent = known != null && known.revision().equals(one.getValue());
                (isCurrent ? Optional.ofNullable(known) : read(one.getKey(), reading)).ifPresent(all::add);
            } catch (Damaged damaged) {
                // The damage is reported when a request refers to this volume.
            }
        }
        all.forEach(one -> listed.put(one.volume().name(), one));
        all.sort(Comparator.comparing(one -> one.volume().name()));
        return all;
    }

    /// @param namespace an empty string, or the name of a namespace followed by a slash
    private Map<VolumeName, String> revisions(String namespace, Reading reading) throws IOException {
        Map<VolumeName, String> revisions = new HashMap<>();
        String directory = DIRECTORY + "/" + namespace;
        for (NodeApi.Child child : node.list(directory.substring(0, directory.length() - 1), reading)) {
            String name = namespace + child.name();
            if (child.isDirectory() && namespace.isEmpty() && VolumeName.isValid(name)) {
                revisions.putAll(revisions(name + "/", reading));
            } else if (!child.isDirectory() && name.endsWith(SUFFIX)) {
                String text = name.substring(0, name.length() - SUFFIX.length());
                if (VolumeName.isValid(text)) {
                    revisions.put(new VolumeName(text), child.revision());
                }
            }
        }
        return revisions;
    }

    /// @return false if the volume already has a record
    boolean add(Volume volume) throws IOException {
        return node.replace(path(volume.name()), Optional.empty(), text(volume, 1, 0));
    }

    /// @return false if the volume's record has changed since it was read
    boolean replace(Recorded read, Volume next) throws IOException {
        return replace(read, next, next.state() == Volume.State.LIVE ? 0 : read.wholeAt());
    }

    boolean replace(Recorded read, Volume next, long wholeAt) throws IOException {
        return node.replace(path(next.name()), Optional.of(read.revision()), text(next, read.serial() + 1, wholeAt));
    }

    private static String path(VolumeName name) {
        return DIRECTORY + "/" + name + SUFFIX;
    }

    private static String text(Volume volume, long serial, long wholeAt) {
        ObjectNode json = JsonMapper.shared().createObjectNode();
        ArrayNode uses = json.put("state", volume.state().name()).putArray("uses");
        volume.uses()
                .forEach(use -> uses.addObject()
                        .put("node", use.node())
                        .put("id", use.id())
                        .put("user", use.user()));
        new TreeMap<>(volume.labels()).forEach(json.putObject("labels")::put);
        return json.put("serial", serial).put("wholeAt", wholeAt) + "\n";
    }

    private static Recorded parse(VolumeName name, NodeApi.Document document) throws Damaged {
        try {
            JsonNode json = JsonMapper.shared().readTree(document.text());
            List<Volume.Use> uses = new ArrayList<>();
            for (JsonNode use : json.path("uses")) {
                uses.add(new Volume.Use(
                        use.path("node").asString(""),
                        use.path("id").asString(""),
                        use.path("user").asString("")));
            }
            Map<String, String> labels = new HashMap<>();
            json.path("labels").forEachEntry((key, value) -> labels.put(key, value.asString("")));
            Volume volume =
                    new Volume(name, Volume.State.valueOf(json.path("state").asString("")), uses, labels);
            return new Recorded(
                    volume,
                    document.revision(),
                    json.path("serial").asLong(0),
                    json.path("wholeAt").asLong(0));
        } catch (JacksonException | IllegalArgumentException wrong) {
            throw new Damaged(name, wrong);
        }
    }

    private static final class Damaged extends IOException {
        Damaged(VolumeName name, Exception cause) {
            super("the metadata file of the volume " + name + " is damaged: run lockstep restore " + path(name), cause);
        }
    }
}

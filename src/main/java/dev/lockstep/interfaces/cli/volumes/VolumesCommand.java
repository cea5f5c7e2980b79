package dev.lockstep.interfaces.cli.volumes;

import dev.lockstep.history.query.Listing;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiCommand;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.client.ResolvedArguments;
import dev.lockstep.interfaces.cli.client.VolumeNode;
import dev.lockstep.interfaces.cli.client.VolumeOption;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.Table;
import dev.lockstep.interfaces.volumes.NodeApi;
import dev.lockstep.interfaces.volumes.Volume;
import dev.lockstep.interfaces.volumes.VolumeName;
import dev.lockstep.interfaces.volumes.Volumes;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

@Command(
        name = "volumes",
        description = "List the container volumes, with the size of each volume and the containers that use it.",
        subcommands = {
            VolumesCommand.Restore.class,
            VolumesCommand.Remove.class,
            KubernetesVolumesCommand.class,
            DockerVolumesCommand.class,
        })
public final class VolumesCommand extends ApiCommand {
    @Option(names = "--removed", description = "List the removed volumes instead.")
    private boolean isRemoved;

    @Option(names = "--json", description = "Print one JSON object for each volume.")
    private boolean isJson;

    private record Size(long files, long bytes) {}

    @Override
    protected int execute() throws IOException, InterruptedException {
        ApiClient client = api.connect();
        VolumeNode node = new VolumeNode(() -> client);
        List<Volume> volumes = new Volumes(node)
                .list().stream()
                        .filter(one -> (one.state() == Volume.State.REMOVED) == isRemoved)
                        .toList();
        Map<String, Size> sizes = sizes(volumes, node, client);
        Table table = new Table(1, 2);
        table.addHead("VOLUME", "FILES", "SIZE", "USED BY");
        for (Volume volume : volumes) {
            Size size = sizes.getOrDefault(volume.name().path(), new Size(0, 0));
            table.add(volume.name(), size.files(), Table.size(size.bytes()), users(volume));
            if (isJson) {
                System.out.println(json(volume, size));
            }
        }
        if (!isJson) {
            System.out.println(
                    volumes.isEmpty() ? "no volumes" : table.toString().stripTrailing());
        }
        return ExitCode.OK;
    }

    /// Returns the size of each volume, keyed by the path of the volume's directory.
    private static Map<String, Size> sizes(List<Volume> volumes, VolumeNode node, ApiClient client) throws IOException {
        Map<String, Size> sizes = new HashMap<>();
        List<String> parents = volumes.stream()
                .map(one -> one.name().path().replaceFirst("/[^/]*$", ""))
                .distinct()
                .toList();
        for (String parent : parents) {
            for (Listing.ListedEntry entry : node.entries(parent, NodeApi.Reading.LOCAL)) {
                String path = parent + "/" + entry.name();
                if (entry.files() != null && entry.size() != null) {
                    sizes.put(path, new Size(entry.files(), entry.size()));
                } else if (volumes.stream().anyMatch(one -> one.name().path().equals(path))) {
                    sizes.put(path, counted(path, client));
                }
            }
        }
        return sizes;
    }

    /// Counts the files of a directory and sums their sizes. The client has to do this for a large directory,
    /// because the node then omits the totals.
    private static Size counted(String path, ApiClient client) throws IOException {
        long files = 0;
        long bytes = 0;
        try (BufferedReader lines = new BufferedReader(new InputStreamReader(
                client.open("/v1/entries/" + PathArgument.encode(path)), StandardCharsets.UTF_8))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                JsonNode entry = JsonMapper.shared().readTree(line);
                if (!entry.path("type").asString("").equals("directory")) {
                    files++;
                    bytes += entry.path("size").asLong(0);
                }
            }
        }
        return new Size(files, bytes);
    }

    private static String users(Volume volume) {
        return switch (volume.state()) {
            case LIVE ->
                volume.uses().isEmpty()
                        ? "nobody"
                        : volume.uses().stream()
                                .map(use -> use.user() + " on " + use.node())
                                .collect(Collectors.joining(", "));
            case REMOVING -> "nobody; the volume is being removed";
            case REMOVED -> "nobody; the volume was removed";
        };
    }

    private static ObjectNode json(Volume volume, Size size) {
        ObjectNode json = JsonMapper.shared()
                .createObjectNode()
                .put("name", volume.name().text())
                .put("path", volume.name().path())
                .put("state", volume.state().name().toLowerCase(Locale.ROOT))
                .put("files", size.files())
                .put("bytes", size.bytes());
        ArrayNode uses = json.putArray("uses");
        volume.uses().forEach(use -> uses.addObject().put("node", use.node()).put("user", use.user()));
        return json;
    }

    @Command(name = "restore", description = "Restore a removed volume and its files.")
    static final class Restore extends ApiCommand {
        @Parameters(
                paramLabel = "NAME",
                description = "Name of the volume. For a Kubernetes claim, write NAMESPACE/CLAIM.")
        private String typed = "";

        @Override
        protected int execute() throws IOException, InterruptedException {
            ApiClient client = api.connect();
            Volumes volumes = new Volumes(new VolumeNode(() -> client));
            VolumeName name = VolumeOption.meant(typed, volumes, Volume.State.REMOVED);
            boolean isLive = is(Volume.State.LIVE, name, volumes);
            volumes.restore(name);
            System.out.println(isLive ? "nothing changed: " + name + " has not been removed" : name + " was restored");
            return ExitCode.OK;
        }
    }

    @Command(
            name = "remove",
            description = "Delete a volume on all machines. The files of the volume remain in the history.")
    static final class Remove extends ApiCommand {
        @Parameters(
                paramLabel = "NAME",
                description = "Name of the volume. For a Kubernetes claim, write NAMESPACE/CLAIM.")
        private String typed = "";

        @Option(
                names = "--force",
                description = "Remove the volume even if it is listed as in use, for example by a machine that is"
                        + " offline.")
        private boolean isForced;

        @Override
        protected int execute() throws IOException, InterruptedException {
            ApiClient client = api.connect();
            Volumes volumes = new Volumes(new VolumeNode(() -> client));
            VolumeName name = VolumeOption.meant(typed, volumes, Volume.State.LIVE);
            ResolvedArguments.tell(client, name.path());
            boolean isRemoved = is(Volume.State.REMOVED, name, volumes);
            volumes.remove(name, isForced);
            System.out.println(
                    isRemoved
                            ? "nothing changed: " + name + " has already been removed"
                            : name + " has been removed. To undo this: lockstep volumes restore " + name);
            return ExitCode.OK;
        }
    }

    private static boolean is(Volume.State state, VolumeName name, Volumes volumes) throws IOException {
        return volumes.find(name).filter(found -> found.state() == state).isPresent();
    }
}

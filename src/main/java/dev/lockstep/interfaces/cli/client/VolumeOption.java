package dev.lockstep.interfaces.cli.client;

import dev.lockstep.interfaces.volumes.Volume;
import dev.lockstep.interfaces.volumes.VolumeName;
import dev.lockstep.interfaces.volumes.VolumeRefused;
import dev.lockstep.interfaces.volumes.Volumes;
import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/// The option `--volume`, which makes a command's path relative to a volume.
public final class VolumeOption {
    @Option(
            names = "--volume",
            paramLabel = "NAME",
            description = "Interpret PATH relative to this volume. For a Kubernetes claim, write NAMESPACE/CLAIM.")
    private @Nullable String volume;

    /// Prefixes a path with the directory of the volume. Returns the path unchanged if the option was not given.
    public String resolve(String path, ApiClient client) throws IOException {
        if (volume == null) {
            return path;
        }
        if (List.of(path.split("/")).contains("..")) {
            throw new IllegalArgumentException(path + " may lead out of the volume: write the path without '..'");
        }
        Volumes volumes = new Volumes(new VolumeNode(() -> client));
        String directory =
                volumes.directory(meant(volume, volumes, Volume.State.LIVE)).toString();
        return path.isEmpty() ? directory : directory + "/" + path;
    }

    /// Finds a volume by its own name or by the name of its Kubernetes PersistentVolumeClaim.
    ///
    /// @param preferred if several volumes match the name of the claim, a volume in this state is preferred
    public static VolumeName meant(String typed, Volumes volumes, Volume.State preferred) throws IOException {
        VolumeName name = new VolumeName(typed);
        if (volumes.find(name).isPresent()) {
            return name;
        }
        Pattern ofClaim = Pattern.compile(Pattern.quote(typed) + "-[0-9a-f]{8}");
        List<Volume> all = volumes.list().stream()
                .filter(one -> typed.contains("/")
                        && ofClaim.matcher(one.name().text()).matches())
                .toList();
        List<Volume> fitting =
                all.stream().filter(one -> one.state() == preferred).toList();
        List<VolumeName> names =
                (fitting.isEmpty() ? all : fitting).stream().map(Volume::name).toList();
        if (names.size() > 1) {
            throw new IllegalArgumentException("several volumes were created for Kubernetes claims named " + typed
                    + "; specify one of these volumes: " + names);
        }
        return names.stream().findFirst().orElseThrow(() -> VolumeRefused.unknown(name));
    }
}

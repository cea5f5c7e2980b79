package dev.lockstep.interfaces.volumes;

import java.util.List;
import java.util.Map;

/// The state of a volume, as the cluster has committed it.
///
/// @param labels metadata from the driver that created the volume
public record Volume(VolumeName name, State state, List<Use> uses, Map<String, String> labels) {
    public Volume {
        uses = List.copyOf(uses);
        labels = Map.copyOf(labels);
    }

    public enum State {
        LIVE,
        /// The files of the volume are being deleted, and the volume cannot be mounted.
        REMOVING,
        /// The volume was removed, and its files are in the history.
        REMOVED
    }

    /// One mount of a volume on one machine.
    ///
    /// @param id the driver's name for the mount, which is unique for the volume on that machine
    /// @param user a human-readable name for the container or pod, such as `pod default/web-0`
    public record Use(String node, String id, String user) {}

    Volume with(State next) {
        return new Volume(name, next, uses, labels);
    }

    Volume with(List<Use> next) {
        return new Volume(name, state, next, labels);
    }
}

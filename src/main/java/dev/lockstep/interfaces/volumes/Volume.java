package dev.lockstep.interfaces.volumes;

import java.util.List;
import java.util.Map;

/// A volume as the cluster has agreed on it.
///
/// @param labels notes of the driver that has created it
public record Volume(VolumeName name, State state, List<Use> uses, Map<String, String> labels) {
    public Volume {
        uses = List.copyOf(uses);
        labels = Map.copyOf(labels);
    }

    public enum State {
        LIVE,
        /// Nobody may begin to use it, and its files are being deleted.
        REMOVING,
        /// Its files are in the history.
        REMOVED
    }

    /// A mount on one machine.
    ///
    /// @param id   the driver's name for the mount, unique for the volume on that machine
    /// @param user for people, such as `pod default/web-0`
    public record Use(String node, String id, String user) {}

    Volume with(State next) {
        return new Volume(name, next, uses, labels);
    }

    Volume with(List<Use> next) {
        return new Volume(name, state, next, labels);
    }
}

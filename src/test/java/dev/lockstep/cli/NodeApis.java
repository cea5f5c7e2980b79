package dev.lockstep.cli;

import dev.lockstep.model.Address;
import dev.lockstep.volumes.NodeApi;

/// Gives the tests of other rooms the client that the commands for volumes use.
public final class NodeApis {
    private NodeApis() {}

    public static NodeApi at(Address address) {
        return new VolumeNode(() -> ApiClient.at(address));
    }
}

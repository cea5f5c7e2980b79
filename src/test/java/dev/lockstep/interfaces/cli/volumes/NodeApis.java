package dev.lockstep.interfaces.cli.volumes;

import dev.lockstep.base.model.Address;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.VolumeNode;
import dev.lockstep.interfaces.volumes.NodeApi;

/// Gives tests in other packages access to the node client that the volume commands use.
public final class NodeApis {
    private NodeApis() {}

    public static NodeApi at(Address address) {
        return new VolumeNode(() -> ApiClient.at(address));
    }
}

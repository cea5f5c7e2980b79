package dev.lockstep.cli.volumes;

import dev.lockstep.cli.client.ApiClient;
import dev.lockstep.cli.client.VolumeNode;
import dev.lockstep.model.Address;
import dev.lockstep.volumes.NodeApi;

/// Gives the tests of other packages the client that the commands for volumes use.
public final class NodeApis {
    private NodeApis() {}

    public static NodeApi at(Address address) {
        return new VolumeNode(() -> ApiClient.at(address));
    }
}

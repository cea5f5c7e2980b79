package dev.lockstep.interfaces.cli.volumes;

import dev.lockstep.base.model.Address;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.VolumeNode;
import dev.lockstep.interfaces.volumes.NodeApi;

/// Gives the tests of other packages the client that the commands for volumes use.
public final class NodeApis {
    private NodeApis() {}

    public static NodeApi at(Address address) {
        return new VolumeNode(() -> ApiClient.at(address));
    }
}

package dev.lockstep.interfaces.cli.files;

import dev.lockstep.interfaces.cli.client.ApiCommand;
import dev.lockstep.interfaces.cli.client.VolumeOption;
import picocli.CommandLine.Mixin;

/// The base class of a command whose path may be relative to a volume.
abstract class PathCommand extends ApiCommand {
    static final String LOCAL_HELP =
            "Answer from this node's data alone. This works without a majority, but the result may be out of date.";

    @Mixin
    VolumeOption volume = new VolumeOption();
}

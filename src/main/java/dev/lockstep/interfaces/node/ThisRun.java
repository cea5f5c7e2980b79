package dev.lockstep.interfaces.node;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.members.Identity;
import dev.lockstep.cluster.members.JoinTerms;
import dev.lockstep.cluster.members.LocalStore;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.Machine;
import dev.lockstep.disk.state.PortHolder;
import dev.lockstep.disk.state.PortPurpose;
import dev.lockstep.disk.state.RunningTime;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.disk.state.StateDirectory;
import dev.lockstep.interfaces.node.config.NodeConfig;
import java.io.IOException;
import java.time.InstantSource;

/// The settings and resources that all subsystems of a node share during one run.
///
/// @param directory the state directory, which this process has locked
record ThisRun(
        NodeConfig config,
        StateDirectory directory,
        LocalStore own,
        LastRun lastRun,
        JoinTerms terms,
        RunningTime runningTime,
        Lifecycle life) {
    /// Checks the settings, the directories and the ports, and opens the state directory.
    static ThisRun begin(NodeConfig config, Lifecycle life) throws StartRefused, IOException, InterruptedException {
        Machine machine = Machine.real();
        config.check(machine);
        if (config.hasKeys()) {
            Identity.require(config.home());
        }
        StateDisk.prepareStart(config.state());
        DurableFiles files = new DurableFiles();
        StateDirectory directory = life.add(StateDirectory.open(config.home(), machine, files));
        PortHolder ports = new PortHolder(machine);
        ports.requireFree(PortPurpose.HTTP, config.http());
        ports.requireFree(config.hasKeys() ? PortPurpose.RAFT : PortPurpose.RAFT.setBy("--peers"), config.bound());
        LocalStore own = LocalStore.open(config.home(), files);
        LastRun lastRun = LastRun.follow(config.home(), machine, files, InstantSource.system());
        JoinTerms terms = JoinTerms.read(config.state());
        RunningTime runningTime =
                life.add(RunningTime.open(config.state(), files, System::nanoTime, InstantSource.system()));
        return new ThisRun(config, directory, own, lastRun, terms, runningTime, life);
    }

    NodeId node() {
        return config.node();
    }
}

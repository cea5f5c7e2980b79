package dev.lockstep.interfaces.node;

import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.transport.PeerPort;
import dev.lockstep.cluster.link.NetworkLinks;
import dev.lockstep.cluster.members.FolderTop;
import dev.lockstep.cluster.members.FoundingAnswers;
import dev.lockstep.cluster.members.Identity;
import dev.lockstep.cluster.members.LocalStore;
import dev.lockstep.cluster.members.MemberAddresses;
import dev.lockstep.cluster.members.setup.Founding;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.Machine;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.interfaces.node.config.NodeConfig;
import java.io.IOException;

/// The network identity of this node: the port and address at which peers reach it, and the cluster that it
/// belongs to.
record Endpoint(
        Member self,
        Identity identity,
        PeerPort port,
        MemberAddresses addresses,
        NetworkLinks lines,
        FoundingAnswers answers,
        FolderTop top) {

    /// Opens the peer port. If the cluster has not been founded yet, waits indefinitely for the other founding
    /// nodes.
    static Endpoint open(ThisRun run) throws StartRefused, IOException, InterruptedException {
        NodeConfig config = run.config();
        LocalStore own = run.own();
        MemberAddresses addresses = MemberAddresses.open(new DurableFiles(), config.state());
        Member self = new Member(config.node(), own.id(), config.address());
        addresses.requireReachable(self);
        NetworkLinks lines = NodeLinks.real();
        PeerPort port =
                run.life().add(new PeerPort(self, config.bound(), own.key().orElse(null), addresses.book(), lines));
        addresses.requireNoOriginal(self, port);
        FolderTop top = new FolderTop(
                config.home(), run.directory().isFolderNew(), Machine.real().user(), run.life()::tell);
        top.describeByNumber(config::asksForOwnerNumbers);
        FoundingAnswers answers = new FoundingAnswers(config.peers(), own, top);
        Identity identity = config.hasKeys() ? own.member() : found(run, port, answers, top);
        return new Endpoint(self, identity, port, addresses, lines, answers, top);
    }

    private static Identity found(ThisRun run, PeerPort port, FoundingAnswers answers, FolderTop top)
            throws StartRefused, IOException, InterruptedException {
        port.serve(FoundingAnswers.PREFIX, answers);
        port.listen();
        return new Founding(run.config().home(), run.config().peers(), run.own(), port, top, run.life()::tell)
                .identify();
    }
}

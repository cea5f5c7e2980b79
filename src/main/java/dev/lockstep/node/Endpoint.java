package dev.lockstep.node;

import dev.lockstep.cluster.Founding;
import dev.lockstep.cluster.FoundingAnswers;
import dev.lockstep.cluster.Identity;
import dev.lockstep.cluster.LocalStore;
import dev.lockstep.cluster.MemberAddresses;
import dev.lockstep.consensus.transport.PeerPort;
import dev.lockstep.line.PeerLines;
import dev.lockstep.model.Member;
import dev.lockstep.state.DurableFiles;
import dev.lockstep.state.StartRefused;
import java.io.IOException;

/// This node as its peers reach it, and the cluster that it belongs to.
record Endpoint(
        Member self,
        Identity identity,
        PeerPort port,
        MemberAddresses addresses,
        PeerLines lines,
        FoundingAnswers answers) {

    /// Waits without a time limit for the peers if the cluster has yet to be founded.
    static Endpoint open(ThisRun run) throws StartRefused, IOException, InterruptedException {
        NodeConfig config = run.config();
        LocalStore own = run.own();
        MemberAddresses addresses = MemberAddresses.open(new DurableFiles(), config.state());
        Member self = new Member(config.node(), own.id(), config.address());
        addresses.requireReachable(self);
        PeerLines lines = NodeLines.real();
        PeerPort port =
                run.life().add(new PeerPort(self, config.bound(), own.key().orElse(null), addresses.book(), lines));
        addresses.requireNoOriginal(self, port);
        FoundingAnswers answers = new FoundingAnswers(config.peers(), own);
        Identity identity = config.hasKeys() ? own.member() : found(run, port, answers);
        return new Endpoint(self, identity, port, addresses, lines, answers);
    }

    private static Identity found(ThisRun run, PeerPort port, FoundingAnswers answers)
            throws StartRefused, IOException, InterruptedException {
        port.serve(FoundingAnswers.PREFIX, answers);
        port.listen();
        return new Founding(run.config().home(), run.config().peers(), run.own(), port, run.life()::tell).identify();
    }
}

package dev.lockstep.interfaces.node;

import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.periodic.Periodic;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import dev.lockstep.cluster.consensus.transport.PeerPort;
import dev.lockstep.cluster.members.JoinTerms;
import dev.lockstep.cluster.members.MemberAddresses;
import dev.lockstep.cluster.members.Members;
import dev.lockstep.cluster.members.PeerQuestions;
import dev.lockstep.cluster.members.Promotion;
import dev.lockstep.cluster.members.VoterSlots;
import dev.lockstep.cluster.members.setup.BootstrapAnswers;
import dev.lockstep.cluster.members.setup.ListedMachines;
import dev.lockstep.cluster.members.setup.Secret;
import dev.lockstep.interfaces.node.config.NodeConfig;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/// The background tasks that maintain the membership of a running node. They announce the node's address, promote
/// the node to voter, renew its key, and raise the cluster's format. In a cluster that was set up with
/// `lockstep up`, the tasks also invite machines that know the shared secret, and turn non-voting members into
/// voters when the cluster has too few voters.
final class MemberDuties {
    private final ThisRun run;
    private final Endpoint endpoint;
    private final Agreement agreement;

    /// The results of the tasks, which the node reports in its status.
    ///
    /// @param promotion tracks whether this node has finished joining the cluster
    /// @param listed watches the machines that `lockstep up --with` has listed
    record Running(Promotion promotion, ListedMachines listed) {}

    MemberDuties(ThisRun run, Endpoint endpoint, Agreement agreement) {
        this.run = run;
        this.endpoint = endpoint;
        this.agreement = agreement;
    }

    /// Starts the tasks.
    Running begin(Replication replication, HolderSurvey holders) throws IOException {
        NodeConfig config = run.config();
        Lifecycle life = run.life();
        JoinTerms terms = run.terms();
        Member self = endpoint.self();
        if (config.hasKeys()) {
            config.secret().flatMap(Secret::problem).ifPresent(problem -> life.tell("warning: " + problem));
            // A reader (a non-voting member) announces its address only to the voters. The other readers learn
            // the address from the voters.
            Members members = agreement.members();
            PeerQuestions questions =
                    new PeerQuestions(self, endpoint.port(), members::servers, members::allUntilRemoved);
            Supplier<List<NodeId>> told =
                    terms.duty().isReader() ? agreement.withWitness()::addressees : questions::others;
            MemberAddresses.Audience audience = new MemberAddresses.Audience(
                    told,
                    questions,
                    endpoint.port(),
                    () -> agreement.consensus().status().hasQuorum());
            life.paced("addresses", endpoint.addresses().announce(self, replication.start(), audience, life::fail));
        }
        JoiningFolder folder = new JoiningFolder(
                terms.precedence(),
                replication.catchUp()::logIndex,
                replication.replica(),
                () -> terms.joined(config.home()));
        Promotion promotion =
                new Promotion(self, terms.duty(), agreement.consensus(), endpoint.port(), known(), folder, life::tell);
        if (endpoint.identity().isJoiner() || agreement.members().isReader(self.node())) {
            life.paced("promotion", promotion::round);
        }
        life.paced("top-directory", endpoint.top()::correct);
        life.paced("format", agreement.members().formatRaise()::round);
        life.paced("renewal", () -> agreement.members().renewal().round(holders));
        life.paced(
                "seat",
                seat(
                        new BootstrapAnswers(self, endpoint.identity(), agreement.members(), holders, endpoint.top()),
                        promotion));
        ListedMachines listed = new ListedMachines(
                self,
                endpoint.identity().cluster(),
                config.state(),
                agreement.members(),
                endpoint.port(),
                () -> agreement.consensus().status().hasQuorum());
        config.secret().ifPresent(secret -> life.paced("listed-machines", () -> listed.round(secret)));
        return new Running(promotion, listed);
    }

    /// Returns the members that a joining node can call.
    private List<Target> known() {
        return run.config().hasKeys()
                ? endpoint.identity().members().stream().map(Target::of).toList()
                : run.config().peers().addresses().entrySet().stream()
                        .filter(peer -> !peer.getKey().equals(run.node()))
                        .map(peer -> Target.at(peer.getValue()))
                        .toList();
    }

    /// Begins to answer the calls that `lockstep up` needs.
    ///
    /// @return a loop that asks the leader to make this node a voter when the cluster has too few voters, and
    ///     that stores each change of the node's role. The loop ends immediately if the role cannot change.
    private Periodic.Round seat(BootstrapAnswers answers, Promotion promotion) {
        NodeConfig config = run.config();
        PeerPort port = endpoint.port();
        VoterSlots seats = new VoterSlots(endpoint.self(), agreement.consensus(), port);
        if (config.hasKeys()) {
            port.serve(BootstrapAnswers.PREFIX, answers.service(config.secret(), port));
            port.serve(
                    VoterSlots.ASK,
                    (caller, _, _) -> seats.answer(caller.store().orElseThrow()));
        }
        JoinTerms.Duty duty = run.terms().duty();
        if (!config.hasKeys() || duty == JoinTerms.Duty.READER || duty == JoinTerms.Duty.WITNESS) {
            return Optional::empty;
        }
        VoterSlots.Applicant applicant = new VoterSlots.Applicant() {
            private JoinTerms.Duty stored = duty;

            @Override
            public boolean isEligible() {
                return config.secret().isPresent() && stored == JoinTerms.Duty.WRITING_READER && promotion.hasJoined();
            }

            @Override
            public void hasRole(JoinTerms.Duty now) throws IOException {
                if (now != stored) {
                    new JoinTerms(now, JoinTerms.read(config.state()).precedence()).write(config.home());
                    stored = now;
                }
            }
        };
        return () -> seats.round(applicant);
    }
}

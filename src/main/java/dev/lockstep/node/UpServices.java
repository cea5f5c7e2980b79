package dev.lockstep.node;

import dev.lockstep.cluster.BootstrapAnswers;
import dev.lockstep.cluster.JoinTerms;
import dev.lockstep.cluster.Promotion;
import dev.lockstep.cluster.Seats;
import dev.lockstep.consensus.Consensus;
import dev.lockstep.consensus.transport.PeerPort;
import dev.lockstep.periodic.Periodic;
import java.io.IOException;
import java.util.Optional;

/// Wires the part of a running node in `lockstep up`: it invites machines that know its secret, and gives out or takes
/// seats.
record UpServices(NodeConfig config, PeerPort port, Consensus consensus) {
    /// @return the loop that waits for a seat; it ends at once on a node that takes none
    Periodic.Round serve(BootstrapAnswers reception, JoinTerms terms, Promotion promotion) {
        Seats seats = new Seats(reception.self(), consensus, port);
        if (config.hasKeys()) {
            port.serve(BootstrapAnswers.PREFIX, reception.service(config.secret(), port));
            port.serve(Seats.ASK, (caller, _, _) -> seats.answer(caller.store().orElseThrow()));
        }
        if (config.secret().isEmpty() || terms.duty() != JoinTerms.Duty.WRITING_READER) {
            return Optional::empty;
        }
        Seats.Applicant applicant = new Seats.Applicant() {
            @Override
            public boolean hasJoined() {
                return promotion.hasJoined();
            }

            @Override
            public void seated() throws IOException {
                JoinTerms.USUAL.write(config.home());
            }
        };
        return () -> seats.round(applicant);
    }
}

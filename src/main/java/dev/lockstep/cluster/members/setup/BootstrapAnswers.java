package dev.lockstep.cluster.members.setup;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.consensus.MemberCodec;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.members.Departure;
import dev.lockstep.cluster.members.FolderTop;
import dev.lockstep.cluster.members.Identity;
import dev.lockstep.cluster.members.Members;
import java.io.IOException;
import java.util.Optional;

/// Answers, on a member, the calls of other machines that are looking for their cluster (see [Bootstrap]). Any
/// machine that knows the shared secret receives an invitation. Thread-safe.
public final class BootstrapAnswers {
    public static final String PREFIX = SecretCalls.PREFIX;

    private final Member self;
    private final Identity identity;
    private final Members members;
    private final Departure.Survey survey;
    private final FolderTop top;

    /// @param self this member, with its current address
    public BootstrapAnswers(Member self, Identity identity, Members members, Departure.Survey survey, FolderTop top) {
        this.self = self;
        this.identity = identity;
        this.members = members;
        this.survey = survey;
        this.top = top;
    }

    public PeerCalls.Service service(Optional<Secret> secret, PeerCalls calls) {
        return secret.map(known -> new SecretCalls(self.store(), known, calls).serving(this::answer))
                .orElse((_, _, _) -> {
                    throw new IOException(
                            self.node() + " has no shared secret: run `lockstep up` on that machine, too");
                });
    }

    private Bytes answer(StoreId caller, String method, Bytes request) throws IOException, InterruptedException {
        return switch (method) {
            case SecretCalls.MEET -> Messages.encode(Bootstrap.introduction(self, identity, top));
            case SecretCalls.INVITE -> {
                members.vacate(MemberCodec.decode(Messages.decode(Wire.Member.parser(), request)), survey);
                yield Bytes.utf8(members.invitation().toString());
            }
            default -> throw new IOException(self.node() + " belongs to cluster " + identity.cluster());
        };
    }
}

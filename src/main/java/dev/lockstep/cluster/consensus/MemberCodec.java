package dev.lockstep.cluster.consensus;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.consensus.MemberChange.Standing;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// Converts members and membership changes to and from the wire format.
public final class MemberCodec {
    private MemberCodec() {}

    public static Wire.Member encode(Member member) {
        return Wire.Member.newBuilder()
                .setNode(member.node().value())
                .setStore(member.store().value())
                .setAddress(member.address().toString())
                .build();
    }

    public static List<Wire.Member> encode(List<Member> members) {
        return members.stream().map(MemberCodec::encode).toList();
    }

    public static Member decode(Wire.Member member) throws IOException {
        try {
            return new Member(
                    new NodeId(member.getNode()), new StoreId(member.getStore()), Address.parse(member.getAddress()));
        } catch (IllegalArgumentException malformed) {
            throw new IOException("malformed member record: " + malformed.getMessage(), malformed);
        }
    }

    public static List<Member> decode(List<Wire.Member> members) throws IOException {
        List<Member> decoded = new ArrayList<>();
        for (Wire.Member member : members) {
            decoded.add(decode(member));
        }
        return decoded;
    }

    public static Bytes encode(MemberChange change) {
        boolean writes = change.standing() == Standing.WRITING_READER;
        Standing known = writes ? Standing.READER : change.standing();
        return Messages.encode(Wire.MemberChange.newBuilder()
                .setMember(encode(change.member()).toBuilder().setWrites(writes))
                .setStanding(Wire.MemberChange.Standing.valueOf(known.name()))
                .addAllStaying(change.staying().stream().map(StoreId::value).toList())
                .build());
    }

    public static MemberChange change(Bytes request) throws IOException {
        Wire.MemberChange change = Messages.decode(Wire.MemberChange.parser(), request);
        return new MemberChange(
                decode(change.getMember()),
                change.getMember().getWrites()
                        ? Standing.WRITING_READER
                        : Standing.valueOf(change.getStanding().name()),
                change.getStayingList().stream().map(StoreId::new).toList());
    }
}

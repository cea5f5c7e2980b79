package dev.lockstep.cluster.members;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.consensus.MemberList;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/// Knows which formats of the log's commands all members can read. A command in any other format would stop the
/// members that cannot read it, so ask [#mayPropose] before each proposal that needs more than format 1.
///
/// Members report their format at least every 15 seconds. One that returns to an older version is therefore known
/// soon; a command that was proposed before stops it with a line that names the remedy. Thread-safe.
public final class Formats {
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(3);

    private final Supplier<MemberList> members;
    private final Catalog catalog;
    private final Map<StoreId, Integer> reported = new ConcurrentHashMap<>();

    Formats(Member self, Supplier<MemberList> members, Catalog catalog) {
        this.members = members;
        this.catalog = catalog;
        reported(self.store(), CommandCodec.FORMAT);
    }

    /// @param format the newest one that the member reads; 0 if it does not say so, as the first versions
    public void reported(StoreId member, int format) {
        reported.put(member, Math.max(1, format));
    }

    /// Asks the members that are not known to read the newest format, so that no report has to be waited for. Blocks.
    void ask(PeerQuestions questions) throws InterruptedException {
        Map<Member, CompletableFuture<Bytes>> asked = new LinkedHashMap<>();
        behind().forEach(member ->
                asked.put(member, questions.call(member.node(), PeerQuestions.REPORT, Bytes.EMPTY, ASK_TIMEOUT)));
        for (Map.Entry<Member, CompletableFuture<Bytes>> one : asked.entrySet()) {
            try {
                Bytes report = Futures.await(one.getValue(), ASK_TIMEOUT);
                reported(
                        one.getKey().store(),
                        Messages.decode(Wire.NodeReport.parser(), report).getReadsFormat());
            } catch (IOException silent) {
                // Its format stays unknown.
            }
        }
    }

    /// Whether every member, learners included, can read this format. Takes microseconds and no call.
    ///
    /// A member without a report since the start of this node counts as able to read the formats in the log.
    public boolean mayPropose(int format) {
        return format == 1 || readByAll(inLog()) >= format;
    }

    /// Encodes a proposal so that every member can read it: without its marks if need be.
    public Bytes encode(Proposal proposal) {
        return CommandCodec.encode(
                new Command.Propose(mayPropose(CommandCodec.MARKS) ? proposal : proposal.withoutMarks()));
    }

    /// The most changes in a proposal that every member can read.
    public int changesMax() {
        return CommandCodec.changesMax(readByAll(inLog()));
    }

    /// The members that hold back the newest format, readers excepted.
    public List<Member> behind() {
        MemberList now = members.get();
        return now.all().stream()
                .filter(member -> !now.readers().contains(member)
                        && reported.getOrDefault(member.store(), 0) < CommandCodec.FORMAT)
                .toList();
    }

    /// The members that have reported an older format than this one.
    List<Member> olderThan(int format) {
        return members.get().all().stream()
                .filter(member -> reported.getOrDefault(member.store(), format) < format)
                .toList();
    }

    /// The format that a new member must be able to read: the log has such commands, or any member may propose one.
    /// Later formats than [CommandCodec#MANY_CHANGES] are only proposed when a feature needs them.
    int required() {
        return Math.max(inLog(), Math.min(CommandCodec.MANY_CHANGES, readByAll(CommandCodec.FORMAT)));
    }

    private int inLog() {
        return catalog.read(Catalog.View::format);
    }

    /// @param unknown the format of members that have not reported
    private int readByAll(int unknown) {
        MemberList now = members.get();
        // A reader may be off for weeks, and holds nothing back meanwhile.
        return now.all().stream()
                .filter(member ->
                        reported.containsKey(member.store()) || !now.readers().contains(member))
                .mapToInt(member -> reported.getOrDefault(member.store(), unknown))
                .min()
                .orElse(1);
    }
}

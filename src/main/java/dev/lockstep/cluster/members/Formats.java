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
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Tracks which formats of log commands all members can read. A member exits if it receives a command in a format
/// that it cannot read. Therefore, call [#mayPropose] before each proposal that needs more than format 1.
///
/// Each member reports its newest supported format at least every 15 seconds, so a downgrade is noticed soon. If
/// a command in a newer format is proposed before the downgrade is noticed, the downgraded member exits and tells
/// the administrator what to do. Thread-safe.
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

    /// @param format the newest format that the member can read, or 0 if its version is too old to report a
    ///     format
    public void reported(StoreId member, int format) {
        reported.put(member, Math.max(1, format));
    }

    public boolean hasReported(Member member) {
        return reported.containsKey(member.store());
    }

    /// Asks members which command format they can read, so that the caller does not have to wait for their next
    /// periodic report. Members that are known to support the newest format are skipped. This method blocks.
    public void ask(PeerQuestions questions) throws InterruptedException {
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
                // The member did not respond, so its format remains unknown.
            }
        }
    }

    /// Returns whether every member, including the learners, can read this format. The check makes no remote call
    /// and takes microseconds.
    ///
    /// If a member has not reported its format since this node started, the member is assumed to support the
    /// formats that are already in the log.
    public boolean mayPropose(int format) {
        return format == 1 || readByAll(inLog()) >= format;
    }

    /// Returns why a feature cannot be used now, and what the administrator should do. The result is empty if all
    /// members can read the format that the feature needs.
    public Optional<String> obstacle(int format, String feature) {
        if (mayPropose(format)) {
            return Optional.empty();
        }
        List<Member> older = olderThan(format);
        return Optional.of(
                older.isEmpty()
                        ? "the version of " + names(behind()) + " is not known; start or remove that node first"
                        : "the version of " + names(older) + " is too old for " + feature
                                + "; upgrade that node first");
    }

    private static String names(List<Member> some) {
        return some.stream().map(member -> member.node().value()).collect(Collectors.joining(", "));
    }

    /// Encodes a proposal so that every member can read it. Changes can carry flags (*marks*) that describe how a
    /// file was written, and moves can carry a base revision. Both are omitted if any member does not support
    /// them.
    public Bytes encode(Proposal proposal) {
        int format = readByAll(inLog());
        Proposal readable = format >= CommandCodec.DISCARDING_MOVES ? proposal : proposal.withoutMoveBases();
        readable = format >= CommandCodec.DATABASES ? readable : readable.withoutRewind();
        return CommandCodec.encode(
                new Command.Propose(format >= CommandCodec.MARKS ? readable : readable.withoutMarks()));
    }

    /// Returns the maximum number of changes in one proposal that all members can read.
    public int changesMax() {
        return CommandCodec.changesMax(readByAll(inLog()));
    }

    /// Returns the members that are not known to support the newest command format. Readers are not included.
    public List<Member> behind() {
        MemberList now = members.get();
        return now.all().stream()
                .filter(member -> !now.readers().contains(member)
                        && reported.getOrDefault(member.store(), 0) < CommandCodec.FORMAT)
                .toList();
    }

    List<Member> olderThan(int format) {
        return members.get().all().stream()
                .filter(member -> reported.getOrDefault(member.store(), format) < format)
                .toList();
    }

    /// Returns the newest command format that a new member must be able to read. This covers the formats that are
    /// already in the log, and the formats that any member may propose at any time. A format newer than
    /// [CommandCodec#MANY_CHANGES] is required only once it is in the log, because it is proposed only when a
    /// feature needs it.
    int required() {
        return Math.max(inLog(), Math.min(CommandCodec.MANY_CHANGES, readByAll(CommandCodec.FORMAT)));
    }

    private int inLog() {
        return catalog.read(Catalog.View::format);
    }

    /// Returns the newest format that all members can read.
    ///
    /// @param unknown the format to assume for members that have not reported
    private int readByAll(int unknown) {
        MemberList now = members.get();
        // A reader may be offline for weeks, so its unknown version must not hold back a newer format.
        return now.all().stream()
                .filter(member -> hasReported(member) || !now.readers().contains(member))
                .mapToInt(member -> reported.getOrDefault(member.store(), unknown))
                .min()
                .orElse(1);
    }
}

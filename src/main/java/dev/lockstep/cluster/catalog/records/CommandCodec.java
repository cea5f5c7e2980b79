package dev.lockstep.cluster.catalog.records;

import static dev.lockstep.cluster.catalog.records.ValueCodec.read;
import static dev.lockstep.cluster.catalog.records.ValueCodec.requireAtMost;
import static dev.lockstep.cluster.catalog.records.ValueCodec.write;

import com.google.protobuf.ByteString;
import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.model.naming.AttributeSelection;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Encodes and decodes the commands in the log. docs/inside/log-format.md describes the format.
///
/// Encoding and then decoding a command returns an equal command, with two exceptions. Duplicate file contents
/// appear only once, and the size of a file is taken from its embedded content. Encoding and decoding check all
/// limits, except that the caller has to check the size of an encoded command before proposing it.
public final class CommandCodec {
    /// The maximum size of a command that can be decoded. The limit for new commands in the log is lower, see
    /// [dev.lockstep.base.model.Limits#COMMAND_BYTES_MAX].
    public static final int COMMAND_BYTES_MAX = 4 << 20;
    /// The maximum number of entries in one move.
    public static final int RELOCATIONS_MAX = 256;
    /// The maximum number of components in a path.
    public static final int DEPTH_MAX = 2048;

    /// The newest log format that this version can read.
    public static final int FORMAT = 8;

    /// The oldest log format that this version writes, which is the format of release 1.2.0. Older formats occur
    /// only in stored logs.
    public static final int FORMAT_MIN = 7;

    /// The first log format in which a precondition ([Change.Expected]) can also require unchanged attributes.
    static final int LAST_CHANGE = 2;

    /// The first log format that supports [Change.Mark], [Change.Finish] and [Change.Undone].
    private static final int MARKS = 3;

    /// The first log format that allows more than [Proposal#GROUP_MAX] changes in a proposal.
    private static final int MANY_CHANGES = 4;

    /// The first log format that allows more than [Proposal#USUAL_CHANGES_MAX] changes in a proposal.
    private static final int LONG_PROPOSALS = 8;

    /// The first log format that supports [Command.UseOwnerNumbers] and [Attributes#DIRECTORY_BITS].
    private static final int OWNER_NUMBERS = 5;
    /// The first log format that supports [Command.StepRemoval].
    private static final int REMOVALS = 6;

    /// The first log format that supports [HistoryCommand].
    private static final int HISTORY_COMMANDS = 6;

    /// The first log format that supports [Command.ReplicateAttributes] and [ExtendedAttributes].
    private static final int EXTENDED_ATTRIBUTES = 6;

    /// The first log format that supports [Change.Relocation#base]. Once the log has a command in this format, an
    /// edit no longer follows a file into a recycle bin.
    public static final int DISCARDING_MOVES = 6;

    /// The first log format in which a group with its access control lists may be longer than a name.
    public static final int LONG_LISTS = 8;

    /// The first log format in which a deleted directory is created again with its former owner and permissions.
    public static final int DELETED_DIRECTORIES = 8;

    /// The first log format that only members use which record root as an owner, and the bits of directories.
    public static final int ALL_OWNERS = 8;

    /// The first log format that supports [Change.Mark#SAME_PERMISSIONS].
    private static final int SAME_PERMISSIONS = 8;

    /// The first log format that supports [Command.SwapLock].
    private static final int LOCKS = 6;

    /// The first log format that supports [Command.SetCredential].
    private static final int CREDENTIALS = 6;

    /// The first log format that supports [Command.NoteRecovery].
    private static final int RECOVERIES = 6;

    /// The first log format that supports [Change.Mark#DATABASE].
    public static final int DATABASES = 7;

    /// The first log format that supports [Command.NoteMarks], and that keeps every image of the last hour.
    public static final int NAMED_IMAGES = 8;

    /// The first log format that supports [Command.RaiseFormat].
    private static final int RAISING = 8;

    /// The first log format in which the name of a conflict copy depends on its directory.
    public static final int CONFLICT_FORMS = 8;

    /// The first format in which a full history or journal evicts the records of short-lived files first.
    public static final int SHORT_LIVED_FILES = 8;

    /// The first format in which the history and the journal store an overlong path as a [ShortenedPath].
    public static final int SHORTENED_PATHS = 8;

    /// The first format in which consecutive paths in one directory name that directory once, and in which
    /// consecutive changes with the same preconditions list them once.
    static final int RUNS = 8;

    private static final int BY_NUMBER = 1;

    private static final int IS_UNDONE = 8;

    /// The first byte of every command, in all present and future formats. This byte is the protobuf tag of field
    /// 1, a varint. The second byte of a command is the format number.
    private static final byte HEAD = 1 << 3;

    private CommandCodec() {}

    /// Encodes a command in the given format. A command for the log must have the cluster's format, so encode it
    /// with [dev.lockstep.cluster.catalog.Catalog#encode].
    ///
    /// @throws IllegalArgumentException if the command exceeds a limit
    public static Bytes encode(Command command, int format) {
        Wire.Command.Builder message = Wire.Command.newBuilder().setFormat(format);
        switch (command) {
            case Command.Propose(Proposal proposal) -> message.setProposal(proposal(proposal, format));
            case Command.PermitReplacement(NodeId node, StoreId old) ->
                message.setPermit(Wire.Permit.newBuilder().setNode(node.value()).setLostStore(old.value()));
            case Command.Invite(Digest secret, long untilMillis) ->
                message.setInvite(Wire.Invite.newBuilder()
                        .setSecretDigest(Messages.share(secret.bytes()))
                        .setUntilMillis(untilMillis));
            case Command.Admit(Digest secret, NodeId node, StoreId store) ->
                message.setAdmit(Wire.Admit.newBuilder()
                        .setSecretDigest(Messages.share(secret.bytes()))
                        .setNode(node.value())
                        .setStore(store.value()));
            case Command.RaiseFormat() -> message.setRaisesFormat(true);
            case Command.UseOwnerNumbers() -> message.setOwners(BY_NUMBER);
            case Command.SwapLock swap -> message.setLock(swap.message().toByteString());
            case Command.NoteRecovery(long id) -> message.setRecovery(id);
            case Command.NoteMarks marks ->
                message.setMarks(Wire.Marks.newBuilder()
                        .addAllLogIndexes(marks.logIndexes())
                        .build()
                        .toByteString());
            case Command.SetCredential change ->
                message.setCredential(change.message().toByteString());
            case Command.ReplicateAttributes(AttributeSelection selection) ->
                message.setExtendedAttributes(selection.number());
            case Command.ChangeHistory(HistoryCommand history) ->
                message.setHistory(HistoryCommandCodec.message(history).toByteString());
            case Command.StepRemoval(long after, VoterRemoval removal) ->
                message.setRemoval(Wire.RemovalStep.newBuilder()
                        .setAfter(after)
                        .setRemoval(removal.message())
                        .build()
                        .toByteString());
        }
        return Messages.encode(message.build());
    }

    public static int changesMax(int format) {
        if (format >= LONG_PROPOSALS) {
            return Proposal.CHANGES_MAX;
        }
        return format >= MANY_CHANGES ? Proposal.USUAL_CHANGES_MAX : Proposal.GROUP_MAX;
    }

    /// Returns the log format that an encoded command declares (1 to 127), or 0 if the bytes are not a command.
    public static int formatOf(Bytes bytes) {
        return bytes.size() >= 2 && bytes.at(0) == HEAD ? Math.max(0, bytes.at(1)) : 0;
    }

    /// Returns whether this version supports the format that the bytes declare. The command may still be invalid.
    public static boolean isOfKnownFormat(Bytes bytes) {
        int format = formatOf(bytes);
        return format >= 1 && format <= FORMAT;
    }

    /// @return empty if the bytes are not a valid command in a supported format
    public static Optional<Command> decode(Bytes bytes) {
        return decoded(bytes, new SentContents()).map(Decoded::command);
    }

    /// A decoded command, and the file contents that it carries, keyed by digest.
    public record Decoded(Command command, Map<Digest, Bytes> contents) {}

    public static Optional<Decoded> decoded(Bytes bytes, SentContents sent) {
        if (bytes.size() > COMMAND_BYTES_MAX || !isOfKnownFormat(bytes)) {
            return Optional.empty();
        }
        try {
            Wire.Command command = Messages.decode(Wire.Command.parser(), bytes);
            return switch (command.getKindCase()) {
                case PROPOSAL -> Optional.of(proposal(command.getProposal(), formatOf(bytes), sent));
                case PERMIT -> Optional.of(new Decoded(permit(command.getPermit()), Map.of()));
                case INVITE -> Optional.of(new Decoded(invite(command.getInvite()), Map.of()));
                case ADMIT -> Optional.of(new Decoded(admit(command.getAdmit()), Map.of()));
                case KIND_NOT_SET -> ofNoKind(command, formatOf(bytes)).map(known -> new Decoded(known, Map.of()));
            };
        } catch (IllegalArgumentException malformed) {
            return Optional.empty();
        }
    }

    private static Optional<Command> ofNoKind(Wire.Command command, int format) {
        if (format >= RAISING && command.getRaisesFormat()) {
            return Optional.of(new Command.RaiseFormat());
        }
        if (format >= NAMED_IMAGES && command.hasMarks()) {
            Wire.Marks marks = Messages.decode(Wire.Marks.parser(), Messages.copy(command.getMarks()));
            return Optional.of(new Command.NoteMarks(new TreeSet<>(marks.getLogIndexesList())));
        }
        if (format >= REMOVALS && command.hasRemoval()) {
            Wire.RemovalStep step = Messages.decode(Wire.RemovalStep.parser(), Messages.copy(command.getRemoval()));
            return Optional.of(new Command.StepRemoval(step.getAfter(), VoterRemoval.of(step.getRemoval())));
        }
        if (format >= HISTORY_COMMANDS && command.hasHistory()) {
            Wire.HistoryCommand history =
                    Messages.decode(Wire.HistoryCommand.parser(), Messages.copy(command.getHistory()));
            return Optional.of(new Command.ChangeHistory(HistoryCommandCodec.command(history)));
        }
        if (format >= CREDENTIALS && command.hasCredential()) {
            return Optional.of(Command.SetCredential.of(
                    Messages.decode(Wire.CredentialChange.parser(), Messages.copy(command.getCredential()))));
        }
        if (format >= RECOVERIES && command.hasRecovery()) {
            return Optional.of(new Command.NoteRecovery(command.getRecovery()));
        }
        if (format >= LOCKS && command.hasLock()) {
            return Optional.of(
                    Command.SwapLock.of(Messages.decode(Wire.LockSwap.parser(), Messages.copy(command.getLock()))));
        }
        if (format >= EXTENDED_ATTRIBUTES && command.getExtendedAttributes() != 0) {
            return Optional.of(new Command.ReplicateAttributes(AttributeSelection.of(command.getExtendedAttributes())));
        }
        return format >= OWNER_NUMBERS && command.getOwners() == BY_NUMBER
                ? Optional.of(new Command.UseOwnerNumbers())
                : Optional.empty();
    }

    private static Command permit(Wire.Permit permit) {
        return new Command.PermitReplacement(new NodeId(permit.getNode()), new StoreId(permit.getLostStore()));
    }

    private static Command invite(Wire.Invite invite) {
        return new Command.Invite(new Digest(Messages.copy(invite.getSecretDigest())), invite.getUntilMillis());
    }

    private static Command admit(Wire.Admit admit) {
        return new Command.Admit(
                new Digest(Messages.copy(admit.getSecretDigest())),
                new NodeId(admit.getNode()),
                new StoreId(admit.getStore()));
    }

    private static Wire.Proposal proposal(Proposal proposal, int format) {
        ConditionCodec conditions = new ConditionCodec(format);
        CarriedContents carried = CarriedContents.of(proposal.contents());
        Wire.Proposal.Builder message = Wire.Proposal.newBuilder()
                .setNode(proposal.operation().node().value())
                .setIncarnation(proposal.operation().incarnation())
                .setSequence(proposal.operation().sequence())
                .setClockMillis(proposal.clockMillis())
                .setPerson(ByteString.copyFromUtf8(proposal.person()))
                .setOpensSession(proposal.opensSession());
        proposal.contents().forEach(content -> message.addContents(Messages.share(content)));
        proposal.changes().forEach(change -> message.addChanges(change(change, carried, conditions)));
        return message.build();
    }

    private static Decoded proposal(Wire.Proposal proposal, int format, SentContents sent) {
        requireAtMost(changesMax(format), proposal.getChangesCount());
        OperationId operation =
                new OperationId(new NodeId(proposal.getNode()), proposal.getIncarnation(), proposal.getSequence());
        ConditionCodec conditions = new ConditionCodec(format);
        CarriedContents carried = CarriedContents.of(sent.take(operation, proposal.getContentsList()));
        List<Change> changes = proposal.getChangesList().stream()
                .map(change -> change(change, carried, conditions, format))
                .toList();
        List<Bytes> contents = List.copyOf(carried.contents().values());
        return new Decoded(
                new Command.Propose(new Proposal(
                        operation,
                        changes,
                        contents,
                        proposal.getClockMillis(),
                        proposal.getPerson().toStringUtf8(),
                        proposal.getOpensSession())),
                carried.contents());
    }

    private static Wire.Change change(Change change, CarriedContents carried, ConditionCodec conditions) {
        EntryPathCodec paths = conditions.paths();
        Wire.Change.Builder message = Wire.Change.newBuilder();
        switch (change) {
            case Change.Put put -> message.setPut(put(put, carried, paths));
            case Change.Undone(EntryPath entryPath, Content content, Attributes attributes) ->
                message.setPut(put(
                                new Change.Put(entryPath, Optional.empty(), Revision.NONE, content, attributes),
                                carried,
                                paths)
                        .toBuilder()
                        .setMarks(IS_UNDONE));
            case Change.Finish(EntryId entry, Revision revision) ->
                message.setSetAttributes(Wire.SetAttributes.newBuilder()
                        .setEntry(entry.value())
                        .setFinished(write(revision).toByteString()));
            case Change.Move(List<Change.Relocation> relocations) -> message.setMove(move(relocations, paths));
            case Change.Delete(EntryId entry, Revision base, EntryPath entryPath) ->
                message.setDelete(Wire.Delete.newBuilder()
                        .setEntry(entry.value())
                        .setBase(write(base))
                        .setPlace(paths.write(entryPath)));
            case Change.Release(EntryId entry, Revision base, EntryPath entryPath, Content.File rules) ->
                message.setRelease(Wire.Release.newBuilder()
                        .setEntry(entry.value())
                        .setBase(write(base))
                        .setPlace(paths.write(entryPath))
                        .setRules(write(rules, CarriedContents.nothing())));
            case Change.SetAttributes set -> {
                Wire.SetAttributes.Builder attributes =
                        Wire.SetAttributes.newBuilder().setEntry(set.entry().value());
                set.mode().ifPresent(attributes::setMode);
                set.mtimeNanos().ifPresent(attributes::setMtimeNanos);
                set.owner().ifPresent(attributes::setOwner);
                set.group().ifPresent(attributes::setGroup);
                set.extended()
                        .ifPresent(edit -> attributes
                                .setExtendedBefore(Messages.share(edit.before().encoded()))
                                .setExtendedNow(Messages.share(edit.now().encoded())));
                message.setSetAttributes(attributes);
            }
            case Change.Conditional(List<Change.Expected> expected, List<Change> changes) -> {
                Wire.Conditional.Builder conditional = conditions.encode(expected);
                changes.forEach(one -> conditional.addChanges(change(one, carried, conditions)));
                message.setConditional(conditional);
            }
        }
        return message.build();
    }

    private static Change change(Wire.Change change, CarriedContents carried, ConditionCodec conditions, int format) {
        EntryPathCodec paths = conditions.paths();
        return switch (change.getKindCase()) {
            case PUT -> put(change.getPut(), carried, paths, format);
            case MOVE -> move(change.getMove(), paths, format);
            case DELETE -> {
                Wire.Delete delete = change.getDelete();
                yield new Change.Delete(
                        new EntryId(delete.getEntry()), read(delete.getBase()), paths.read(delete.getPlace()));
            }
            case SET_ATTRIBUTES ->
                format >= MARKS && change.getSetAttributes().hasFinished()
                        ? new Change.Finish(
                                new EntryId(change.getSetAttributes().getEntry()),
                                revision(change.getSetAttributes().getFinished()))
                        : setAttributes(change.getSetAttributes(), format);
            case RELEASE -> release(change.getRelease(), paths);
            case CONDITIONAL ->
                new Change.Conditional(
                        conditions.decode(change.getConditional()),
                        change.getConditional().getChangesList().stream()
                                .map(each -> change(each, carried, conditions, format))
                                .toList());
            case KIND_NOT_SET -> throw new IllegalArgumentException("a change has an unknown type");
        };
    }

    private static Wire.Put put(Change.Put put, CarriedContents carried, EntryPathCodec paths) {
        Wire.Put.Builder message = Wire.Put.newBuilder()
                .setPlace(paths.write(put.entryPath()))
                .setBase(write(put.base()))
                .setContent(write(put.content(), carried))
                .setAttributes(write(put.attributes()));
        put.entry().ifPresent(entry -> message.setEntry(entry.value()));
        message.setMarks(put.marks().stream().mapToInt(CommandCodec::bit).sum());
        return message.build();
    }

    private static Change put(Wire.Put put, CarriedContents carried, EntryPathCodec paths, int format) {
        if (!put.hasAttributes()) {
            throw new IllegalArgumentException("a change has content but no attributes");
        }
        requireMode(put.getAttributes().getMode(), format);
        requireGroup(put.getAttributes().getGroup(), format);
        boolean isIgnored = format < EXTENDED_ATTRIBUTES
                && !put.getAttributes().getExtended().isEmpty();
        Attributes attributes =
                read(isIgnored ? put.getAttributes().toBuilder().clearExtended().build() : put.getAttributes());
        int bits = format >= MARKS ? put.getMarks() : 0;
        if ((bits & IS_UNDONE) != 0) {
            return new Change.Undone(paths.read(put.getPlace()), read(put.getContent(), carried), attributes);
        }
        return new Change.Put(
                paths.read(put.getPlace()),
                put.hasEntry() ? Optional.of(new EntryId(put.getEntry())) : Optional.empty(),
                read(put.getBase()),
                read(put.getContent(), carried),
                attributes,
                bits == 0
                        ? Set.of()
                        : Stream.of(Change.Mark.values())
                                .filter(mark -> (bits & bit(mark)) != 0
                                        && (mark != Change.Mark.DATABASE || format >= DATABASES)
                                        && (mark != Change.Mark.SAME_PERMISSIONS || format >= SAME_PERMISSIONS))
                                .collect(Collectors.toSet()));
    }

    private static int bit(Change.Mark mark) {
        return switch (mark) {
            case SAME_PERMISSIONS -> 32;
            case GROWN -> 1;
            case UNFINISHED -> 2;
            case GENERATED -> 4;
            case DATABASE -> 16;
        };
    }

    static Revision revision(ByteString field) {
        return read(Messages.decode(Wire.Revision.parser(), Messages.copy(field)));
    }

    private static Wire.Move move(List<Change.Relocation> relocations, EntryPathCodec paths) {
        requireAtMost(RELOCATIONS_MAX, relocations.size());
        Wire.Move.Builder message = Wire.Move.newBuilder();
        for (Change.Relocation relocation : relocations) {
            Wire.Relocation.Builder one = Wire.Relocation.newBuilder()
                    .setEntry(relocation.entry().value())
                    .setTo(paths.write(relocation.to()));
            relocation.base().ifPresent(base -> one.setBase(write(base).toByteString()));
            message.addRelocations(one);
        }
        return message.build();
    }

    private static Change move(Wire.Move move, EntryPathCodec paths, int format) {
        requireAtMost(RELOCATIONS_MAX, move.getRelocationsCount());
        List<Change.Relocation> relocations = move.getRelocationsList().stream()
                .map(relocation -> new Change.Relocation(
                        new EntryId(relocation.getEntry()),
                        paths.read(relocation.getTo()),
                        format >= DISCARDING_MOVES && relocation.hasBase()
                                ? Optional.of(revision(relocation.getBase()))
                                : Optional.empty()))
                .toList();
        if (relocations.stream().map(Change.Relocation::entry).distinct().count() < relocations.size()) {
            throw new IllegalArgumentException("a move lists the same entry twice");
        }
        return new Change.Move(relocations);
    }

    private static Change release(Wire.Release release, EntryPathCodec paths) {
        if (read(release.getRules(), CarriedContents.nothing()) instanceof Content.File rules) {
            return new Change.Release(
                    new EntryId(release.getEntry()), read(release.getBase()), paths.read(release.getPlace()), rules);
        }
        throw new IllegalArgumentException(
                "malformed `forget` change: the ignore rules that it refers to are not a regular file");
    }

    private static void requireMode(int mode, int format) {
        if (new Attributes(mode, 0).directoryBits() != 0 && format < OWNER_NUMBERS) {
            throw new IllegalArgumentException("setgid and sticky bits are not allowed in log format " + format);
        }
    }

    private static void requireGroup(String group, int format) {
        if (format < LONG_LISTS && !Attributes.isName(group)) {
            throw new IllegalArgumentException("the name of the user or group is not valid");
        }
    }

    private static Change setAttributes(Wire.SetAttributes set, int format) {
        requireMode(set.getMode(), format);
        requireGroup(set.getGroup(), format);
        return new Change.SetAttributes(
                new EntryId(set.getEntry()),
                set.hasMode() ? OptionalInt.of(set.getMode()) : OptionalInt.empty(),
                set.hasMtimeNanos() ? OptionalLong.of(set.getMtimeNanos()) : OptionalLong.empty(),
                set.hasOwner() ? Optional.of(set.getOwner()) : Optional.empty(),
                set.hasGroup() ? Optional.of(set.getGroup()) : Optional.empty(),
                format >= EXTENDED_ATTRIBUTES && !set.getExtendedBefore().equals(set.getExtendedNow())
                        ? Optional.of(new Change.ExtendedEdit(
                                ValueCodec.extended(set.getExtendedBefore()),
                                ValueCodec.extended(set.getExtendedNow())))
                        : Optional.empty());
    }
}

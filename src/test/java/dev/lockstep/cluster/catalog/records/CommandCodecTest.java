package dev.lockstep.cluster.catalog.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.catalog.Commands;
import dev.lockstep.cluster.catalog.RandomProposals;
import dev.lockstep.cluster.catalog.Scene;
import dev.lockstep.effort.Effort;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class CommandCodecTest {
    private static final OperationId OPERATION = new OperationId(new NodeId("node1"), 3, 9);

    private static Command put(Content content, List<Bytes> contents) {
        EntryPath entryPath = new EntryPath(List.of(new EntryPath.Ancestor(EntryId.ROOT, Name.of("d"))), Name.of("a"));
        Change put = new Change.Put(entryPath, Optional.of(new EntryId(4)), new Revision(5, 6), content, Scene.PLAIN);
        return new Command.Propose(new Proposal(OPERATION, List.of(put), contents));
    }

    @Test
    void decodingReturnsTheCommandThatWasEncoded() {
        RandomProposals proposals = new RandomProposals(new Random(3));
        Scene scene = new Scene();
        for (int i = 0; i < Effort.of(500, 2000, 5000); i++) {
            Proposal proposal = scene.catalog.read(proposals::next);
            Command command = new Command.Propose(proposal);

            assertThat(CommandCodec.decode(Commands.encode(command))).contains(command);
            scene.propose(proposal);
        }
        Command permit = new Command.PermitReplacement(new NodeId("node3"), new StoreId("0123456789abcdef"));
        assertThat(CommandCodec.decode(Commands.encode(permit))).contains(permit);
    }

    @Test
    void runOfChangesNamesItsDirectoryOnceFromFormat8On() {
        List<EntryPath.Ancestor> ancestors = List.of(new EntryPath.Ancestor(new EntryId(1), Name.of("directory")));
        List<Change> run = IntStream.range(2, 5)
                .<Change>mapToObj(id -> new Change.Delete(
                        new EntryId(id), Revision.NONE, new EntryPath(ancestors, Name.of("file" + id))))
                .toList();
        Command command = new Command.Propose(new Proposal(OPERATION, run, List.of()));

        assertThat(CommandCodec.encode(command, 7).toUtf8().split("directory", -1))
                .hasSize(4);
        assertThat(CommandCodec.encode(command, 8).toUtf8().split("directory", -1))
                .hasSize(2);
        assertThat(CommandCodec.decode(CommandCodec.encode(command, 8))).contains(command);
    }

    @Test
    void equalPreconditionsAreListedOnceFromFormat8On() {
        Change deletion = new Change.Delete(new EntryId(2), Revision.NONE, new EntryPath(List.of(), Name.of("file")));
        List<Change> run = Stream.of("first", "first", "first", "second")
                .map(name -> new EntryPath(List.of(), Name.of(name)))
                .map(path -> new Change.Expected(path, Optional.of(new EntryId(1)), Revision.NONE))
                .<Change>map(expected -> new Change.Conditional(List.of(expected), List.of(deletion)))
                .toList();
        Command command = new Command.Propose(new Proposal(OPERATION, run, List.of()));

        assertThat(CommandCodec.encode(command, 7).toUtf8().split("first", -1)).hasSize(4);
        assertThat(CommandCodec.encode(command, 8).toUtf8().split("first", -1)).hasSize(2);
        assertThat(CommandCodec.decode(CommandCodec.encode(command, 7))).contains(command);
        assertThat(CommandCodec.decode(CommandCodec.encode(command, 8))).contains(command);
    }

    @Test
    void encodedCommandOmitsTheDigestIfItContainsTheFileData() {
        Bytes bytes = Bytes.utf8("hello");
        Digest digest = Digest.of(bytes);
        Command command = put(new Content.File(digest, 5), List.of(bytes));

        Bytes encoded = Commands.encode(command);

        assertThat(encoded.toString()).contains(bytes.toString()).doesNotContain(digest.toString());
        assertThat(CommandCodec.decode(encoded)).contains(command);
    }

    @Test
    void commandCanReferToALargeFileByHashAndSize() {
        Command command = put(new Content.File(Digest.of(Bytes.utf8("large")), 1L << 40), List.of());

        assertThat(CommandCodec.decode(Commands.encode(command))).contains(command);
    }

    @Test
    void unknownFieldsAreSkipped() throws IOException {
        Command command = put(new Content.Directory(), List.of());
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.writeBytes(Commands.encode(command).toArray());
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        out.writeString(900, "from the future");
        out.writeFixed64(901, 1);
        out.flush();

        assertThat(CommandCodec.decode(Bytes.wrap(bytes.toByteArray()))).contains(command);
    }

    @Test
    void commandInANewerFormatIsRecognizedButNotDecoded() {
        Bytes future = Messages.encode(Wire.Command.newBuilder()
                .setFormat(CommandCodec.FORMAT + 1)
                .setProposal(Wire.Proposal.getDefaultInstance())
                .build());
        assertThat(CommandCodec.decode(future)).isEmpty();
        assertThat(CommandCodec.formatOf(future)).isEqualTo(CommandCodec.FORMAT + 1);
    }

    @Test
    void firstTwoBytesOfACommandContainTheFormatVersion() {
        Bytes encoded = CommandCodec.encode(put(new Content.Directory(), List.of()), 1);
        assertThat(encoded.slice(0, 2).toString()).isEqualTo("0801");
        assertThat(CommandCodec.formatOf(encoded)).isEqualTo(1);
        assertThat(CommandCodec.formatOf(Bytes.wrap(new byte[] {8, 127}))).isEqualTo(127);
        for (byte[] garbage : new byte[][] {{}, {8}, {8, 0}, {8, (byte) 0x80, 1}, {9, 2}, {0x12, 2}}) {
            assertThat(CommandCodec.formatOf(Bytes.wrap(garbage))).isZero();
        }
    }

    @Test
    void aTruncatedCommandIsUnreadable() {
        Bytes whole = Commands.encode(put(new Content.Directory(), List.of()));
        for (int size = 0; size < whole.size(); size++) {
            assertThat(CommandCodec.decode(whole.slice(0, size))).isEmpty();
        }
    }

    @Test
    void unknownProtobufGroupsAreSkippedUpToSixteenLevelsDeep() {
        Command command = put(new Content.Directory(), List.of());

        assertThat(CommandCodec.decode(withGroups(command, 16))).contains(command);
        assertThat(CommandCodec.decode(withGroups(command, 17))).isEmpty();
        assertThat(CommandCodec.decode(withGroups(command, 1 << 20))).isEmpty();
    }

    /// Returns the encoded command, followed by unknown protobuf groups that are nested `depth` levels deep.
    private static Bytes withGroups(Command command, int depth) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.writeBytes(Commands.encode(command).toArray());
        for (int wireType : List.of(WireFormat.WIRETYPE_START_GROUP, WireFormat.WIRETYPE_END_GROUP)) {
            byte[] tags = new byte[depth];
            Arrays.fill(tags, (byte) (7 << 3 | wireType));
            bytes.writeBytes(tags);
        }
        return Bytes.wrap(bytes.toByteArray());
    }

    @Test
    void codecEnforcesThePathDepthAndCommandSizeLimits() {
        EntryPath.Ancestor step = new EntryPath.Ancestor(EntryId.ROOT, Name.of("d"));
        EntryPath deep = new EntryPath(Collections.nCopies(CommandCodec.DEPTH_MAX, step), Name.of("a"));
        Change put = new Change.Put(deep, Optional.empty(), Revision.NONE, new Content.Directory(), Scene.DIRECTORY);
        Command command = new Command.Propose(new Proposal(OPERATION, List.of(put), List.of()));
        assertThatThrownBy(() -> Commands.encode(command)).isInstanceOf(IllegalArgumentException.class);

        Command large = put(new Content.Directory(), List.of(Bytes.wrap(new byte[CommandCodec.COMMAND_BYTES_MAX])));
        assertThat(CommandCodec.decode(Commands.encode(large))).isEmpty();
    }

    @Test
    void invalidSymlinkTargetsAreRejected() {
        for (Content bad : List.of(
                new Content.Symlink(Bytes.EMPTY),
                new Content.Symlink(Bytes.wrap(new byte[] {'a', 0})),
                new Content.Symlink(Bytes.wrap(new byte[4096])))) {
            assertThat(CommandCodec.decode(Commands.encode(put(bad, List.of()))))
                    .isEmpty();
        }
    }

    @Test
    void moveCommandIsRejectedIfItListsTheSameFileTwice() {
        EntryPath entryPath = new EntryPath(List.of(), Name.of("a"));
        Change.Relocation relocation = new Change.Relocation(new EntryId(1), entryPath);
        Change move = new Change.Move(List.of(relocation, relocation));
        Command command = new Command.Propose(new Proposal(OPERATION, List.of(move), List.of()));

        assertThat(CommandCodec.decode(Commands.encode(command))).isEmpty();
    }
}

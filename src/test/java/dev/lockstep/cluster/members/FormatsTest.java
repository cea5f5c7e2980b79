package dev.lockstep.cluster.members;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.catalog.Applied;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.catalog.store.MemoryStore;
import dev.lockstep.cluster.consensus.MemberList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class FormatsTest {
    private static final Member WEB1 = member(1);
    private static final Member WEB2 = member(2);
    private static final Member WEB3 = member(3);
    private static final EntryPath FILE = new EntryPath(List.of(), Name.of("f"));

    private final Catalog catalog = new Catalog(new MemoryStore());
    private MemberList members = new MemberList(1, List.of(WEB1, WEB2), List.of());
    private final Formats formats = new Formats(WEB1, () -> members, catalog);
    private long operations;

    private static Member member(int number) {
        return new Member(
                new NodeId("web" + number), new StoreId("%016x".formatted(number)), new Address("10.0.0.1", number));
    }

    @Test
    void newLogFormatIsUsedOnlyAfterEveryMemberReportsSupport() {
        assertThat(formats.mayPropose(1)).isTrue();
        assertThat(formats.mayPropose(2)).isFalse();
        formats.reported(WEB2.store(), 2);
        assertThat(formats.mayPropose(2)).isTrue();

        members = new MemberList(2, List.of(WEB1, WEB2), List.of(WEB3));
        assertThat(formats.mayPropose(2)).isFalse();
        formats.reported(WEB3.store(), 2);
        assertThat(formats.mayPropose(2)).isTrue();

        // The member has been downgraded to an older version.
        formats.reported(WEB2.store(), 0);
        assertThat(formats.mayPropose(2)).isFalse();
    }

    @Test
    void proposalsUseTheOldFormatUntilEveryMemberIsUpgraded() {
        Change marked = new Change.Put(
                FILE,
                Optional.empty(),
                Revision.NONE,
                content("one"),
                new Attributes(0644, 0),
                Set.of(Change.Mark.GENERATED));
        Change undone = new Change.Undone(FILE, content("two"), new Attributes(0644, 0));
        Proposal proposal = new Proposal(new OperationId(WEB1.node(), 1, 1), List.of(marked, undone), List.of());
        formats.reported(WEB2.store(), 2);
        assertThat(formats.behind()).containsExactly(WEB2);
        assertThat(formats.encode(proposal).at(1)).as("the format").isEqualTo((byte) 1);
        assertThat(CommandCodec.decode(formats.encode(proposal)))
                .contains(new Command.Propose(
                        new Proposal(proposal.operation(), List.of(create(), Change.nothing()), List.of())));

        formats.reported(WEB2.store(), CommandCodec.FORMAT);
        assertThat(formats.behind()).isEmpty();
        assertThat(formats.encode(proposal).at(1)).as("the format").isEqualTo((byte) 3);
        assertThat(CommandCodec.decode(formats.encode(proposal))).contains(new Command.Propose(proposal));
    }

    @Test
    void proposalSizeLimitRisesOnceEveryMemberSupportsLogFormat4() {
        formats.reported(WEB2.store(), 3);
        assertThat(formats.changesMax()).isEqualTo(64);
        assertThat(creations(64).at(1)).as("the format").isEqualTo((byte) 1);

        formats.reported(WEB2.store(), 4);
        assertThat(formats.changesMax()).isEqualTo(256);
        byte[] larger = creations(65).unsafeArray().clone();
        assertThat(larger[1]).as("the format").isEqualTo((byte) 4);
        assertThat(CommandCodec.decode(Bytes.wrap(larger.clone()))).isPresent();
        larger[1] = 3;
        assertThat(CommandCodec.decode(Bytes.wrap(larger)))
                .as("a large proposal in format 3 is invalid, as it is for older versions")
                .isEmpty();
    }

    private Bytes creations(int count) {
        return formats.encode(
                new Proposal(new OperationId(WEB1.node(), 1, 1), Collections.nCopies(count, create()), List.of()));
    }

    @Test
    void numericFileOwnerIdsRequireAllMembersToBeUpgraded() {
        assertThat(formats.obstacle(CommandCodec.OWNER_NUMBERS, "numeric owners"))
                .contains("the version of web2 is not known; start or remove that node first");
        formats.reported(WEB2.store(), CommandCodec.MANY_CHANGES);
        assertThat(formats.obstacle(CommandCodec.OWNER_NUMBERS, "numeric owners"))
                .contains("the version of web2 is too old for numeric owners; upgrade that node first");
        formats.reported(WEB2.store(), CommandCodec.OWNER_NUMBERS);
        assertThat(formats.obstacle(CommandCodec.OWNER_NUMBERS, "numeric owners"))
                .isEmpty();
        assertThat(formats.required()).isEqualTo(CommandCodec.MANY_CHANGES);

        catalog.apply(1, CommandCodec.encode(new Command.UseOwnerNumbers()));
        assertThat(formats.required()).isEqualTo(CommandCodec.OWNER_NUMBERS);
    }

    @Test
    void newMemberMustSupportEveryAllowedLogFormat() {
        // The new member must support this format. WEB2 may already know that all current members can read
        // the format, and may use it at any time.
        assertThat(formats.required()).isEqualTo(CommandCodec.MANY_CHANGES);
        formats.reported(WEB2.store(), 0);
        assertThat(formats.required()).isEqualTo(1);
        apply(create());
        apply(edit("two", 0600));
        assertThat(formats.required()).isEqualTo(2);
    }

    @Test
    void newLogFormatStaysAllowedOnceItHasBeenUsed() {
        apply(create());
        apply(edit("two", 0600));
        assertThat(formats.mayPropose(2)).isTrue();
    }

    /// The catalog `older` simulates a member that supports only format 1. For every command, that member must
    /// reach the same result as the other members. It must never receive a command in a newer format.
    @Test
    void olderAndNewerReleasesReachTheSameCatalogState() {
        Catalog older = new Catalog(new MemoryStore());
        Random random = new Random(5);
        both(older, create());
        int overruled = 0;
        for (int i = 0; i < 500; i++) {
            Change.Conditional edit = edit("text " + random.nextInt(9), random.nextInt(0777));
            if (random.nextBoolean()) {
                both(older, mode(random.nextInt(0777)));
            }
            formats.reported(WEB2.store(), 0);
            Applied applied = both(older, formats.mayPropose(CommandCodec.LAST_CHANGE) ? edit : edit.byContentOnly());
            overruled += applied.touched().isEmpty() ? 1 : 0;
            assertThat(older.read(Catalog.View::digest)).isEqualTo(catalog.read(Catalog.View::digest));
        }
        assertThat(overruled).isLessThan(500);
        assertThat(older.<Integer>read(Catalog.View::format)).isEqualTo(1);
    }

    private Applied both(Catalog older, Change change) {
        Bytes command = command(change);
        assertThat(command.at(1)).as("the format").isEqualTo((byte) 1);
        older.apply(older.appliedIndex() + 1, command);
        return catalog.apply(catalog.appliedIndex() + 1, command);
    }

    private void apply(Change change) {
        catalog.apply(catalog.appliedIndex() + 1, command(change));
    }

    private Bytes command(Change change) {
        OperationId operation = new OperationId(WEB1.node(), 1, ++operations);
        return CommandCodec.encode(new Command.Propose(new Proposal(operation, List.of(change), List.of())));
    }

    private Entry file() {
        return catalog.read(view -> view.find(RelativePath.of("f"))).orElseThrow();
    }

    private static Change create() {
        return new Change.Put(FILE, Optional.empty(), Revision.NONE, content("one"), new Attributes(0644, 0));
    }

    private Change.Conditional edit(String text, int mode) {
        Entry seen = file();
        return new Change.Conditional(
                List.of(new Change.Expected(
                        FILE, Optional.of(seen.id()), seen.revision(), Optional.of(seen.changed()))),
                List.of(new Change.Put(
                        FILE, Optional.of(seen.id()), seen.revision(), content(text), new Attributes(mode, 0))));
    }

    private Change mode(int mode) {
        return new Change.SetAttributes(
                file().id(), OptionalInt.of(mode), OptionalLong.empty(), Optional.empty(), Optional.empty());
    }

    private static Content content(String text) {
        Bytes bytes = Bytes.utf8(text);
        return new Content.File(Digest.of(bytes), bytes.size());
    }

    @Test
    void rewindIsMarkedOnlyIfNoMemberWouldShowTheMarkAsAName() {
        OperationId operation = new OperationId(WEB1.node(), 1, 1);
        Proposal rewind = new Proposal(operation, List.of(create()), List.of(), 0, "alice" + Proposal.REWIND);
        formats.reported(WEB2.store(), 6);
        assertThat(CommandCodec.decode(formats.encode(rewind)))
                .contains(new Command.Propose(new Proposal(operation, List.of(create()), List.of(), 0, "alice")));
        formats.reported(WEB2.store(), 7);
        assertThat(CommandCodec.decode(formats.encode(rewind))).contains(new Command.Propose(rewind));
    }
}

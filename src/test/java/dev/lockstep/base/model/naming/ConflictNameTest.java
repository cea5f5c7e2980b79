package dev.lockstep.base.model.naming;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.NodeId;
import java.util.Arrays;
import java.util.List;
import org.eclipse.jgit.lib.Repository;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class ConflictNameTest {
    private static final NodeId NODE = new NodeId("node1.lan");
    private static final Digest DIGEST = Digest.of(Bytes.utf8("x"));
    private static final String MARK = " (conflict node1.lan 2d711642)";

    private static Name conflict(Name wanted, long attempt) {
        return new ConflictName(wanted, ConflictForm.ORDINARY, NODE, DIGEST).name(attempt);
    }

    private static String conflict(String wanted) {
        return conflict(Name.of(wanted), 1).toString();
    }

    @Test
    void conflictSuffixIsInsertedBeforeTheExtension() {
        assertThat(conflict("report.txt")).isEqualTo("report" + MARK + ".txt");
        assertThat(conflict("a.tar.gz")).isEqualTo("a.tar" + MARK + ".gz");
        assertThat(conflict("README")).isEqualTo("README" + MARK);
        assertThat(conflict(".bashrc")).isEqualTo(".bashrc" + MARK);
        assertThat(conflict("ends.")).isEqualTo("ends" + MARK + ".");
        assertThat(conflict("Mr. Smith wrote this")).isEqualTo("Mr. Smith wrote this" + MARK);
        assertThat(conflict("line\nbreak.txt")).isEqualTo("line\\x0abreak" + MARK + ".txt");
    }

    @Test
    void conflictNameCanIncludeACounter() {
        assertThat(conflict(Name.of("a.txt"), 2)).hasToString("a (conflict node1.lan 2d711642 2).txt");
    }

    @Test
    void copyOfAConflictCopyHasOnlyOneConflictSuffix() {
        Name other = new ConflictName(Name.of("a.txt"), ConflictForm.ORDINARY, new NodeId("n2"), Digest.of(Bytes.EMPTY))
                .name(3);
        Name bare = new ConflictName(Name.of("README"), ConflictForm.ORDINARY, NODE, Digest.of(Bytes.EMPTY)).name(1);

        assertThat(conflict(other.toString())).isEqualTo("a" + MARK + ".txt");
        assertThat(conflict(bare.toString())).isEqualTo("README" + MARK);
        assertThat(conflict(MARK)).isEqualTo(MARK);
    }

    @Test
    void overlongConflictNameIsShortenedButKeepsTheExtension() {
        Name name = conflict(Name.of("x".repeat(251) + ".txt"), 1);

        assertThat(name.bytes().size()).isEqualTo(255);
        assertThat(name.toString()).endsWith("x" + MARK + ".txt");
    }

    @Test
    void utf8NameIsNotTruncatedInsideACharacter() {
        for (int ascii = 0; ascii < 4; ascii++) {
            String wanted = "x".repeat(ascii) + "\uD83D\uDE00".repeat(62);
            Name name = conflict(Name.of(wanted), 1);

            assertThat(name.isUtf8()).isTrue();
            assertThat(name.bytes().size()).isBetween(252, 255);
        }
    }

    @Test
    void conflictCopyNamePreservesInvalidUtf8Bytes() {
        byte[] wanted = new byte[255];
        Arrays.fill(wanted, (byte) 0xbf);

        Name name = conflict(new Name(Bytes.wrap(wanted)), 1);

        assertThat(name.bytes().size()).isEqualTo(255);
        assertThat(name.bytes().slice(0, 200)).isEqualTo(Bytes.wrap(wanted).slice(0, 200));
    }

    @ParameterizedTest
    @EnumSource
    void originalNameFollowsFromTheNameOfTheCopyAlone(ConflictForm form) {
        for (String text : List.of("shop.conf", "blog", "v1.0", "a.tar.gz", "a b.c d", "line\nbreak.txt", "ü.ü")) {
            Name original = Name.of(text);
            Name copy = new ConflictName(original, form, NODE, DIGEST).name(12);

            assertThat(ConflictName.original(copy)).isEqualTo(original);
            assertThat(ConflictName.beginnings(original))
                    .anyMatch(beginning -> copy.bytes().toUtf8().startsWith(beginning.toUtf8()));
            for (ConflictForm next : ConflictForm.values()) {
                assertThat(ConflictName.original(new ConflictName(copy, next, NODE, DIGEST).name(1)))
                        .isEqualTo(original);
            }
        }
    }

    @Test
    void copyOfAHiddenFileIsNotMistakenForAHiddenCopy() {
        assertThat(ConflictName.original(conflict(Name.of(".shop.conf"), 1))).hasToString(".shop.conf");
    }

    @Test
    void ordinaryFormKeepsTheMarksThatOlderLogFormatsDoNotKnow() {
        assertThat(conflict("main.conflict-n2-1a2b3c4d")).isEqualTo("main.conflict-n2-1a2b3c4d" + MARK);
        assertThat(conflict(".a (conflict n2 1a2b3c4d hidden).conf"))
                .isEqualTo(".a (conflict n2 1a2b3c4d hidden)" + MARK + ".conf");
    }

    @Test
    void nameThatWouldBeInvalidWithoutItsMarkIsItsOwnOriginal() {
        assertThat(ConflictName.original(Name.of("." + MARK))).hasToString("." + MARK);
    }

    @Test
    void refsAreValidForEveryNodeNameAndLength() {
        for (String node : List.of("n", "a..b", "a.", "a.lock", "x".repeat(63))) {
            for (String text : List.of("main", "v1.0", "a.".repeat(124) + "b", "b" + "a.".repeat(124) + "b")) {
                Name copy = new ConflictName(Name.of(text), ConflictForm.REF, new NodeId(node), DIGEST).name(2);
                for (Name ref : List.of(copy, ConflictName.kept(Name.of(text), ConflictForm.REF, node, 1))) {
                    assertThat(Repository.isValidRefName("refs/heads/" + ref))
                            .as(ref.toString())
                            .isTrue();
                    assertThat((ref + ".lock").length()).isLessThanOrEqualTo(Name.BYTES_MAX);
                }
            }
        }
    }

    @Test
    void copyThatIsKeptBreaksNoProgramEither() {
        assertThat(ConflictName.kept(Name.of("notes.txt"), ConflictForm.ORDINARY, "web2", 1))
                .hasToString("notes (web2).txt");
        assertThat(ConflictName.kept(Name.of("shop.conf"), ConflictForm.HIDDEN, "web2", 2))
                .hasToString(".shop (web2 2).conf");
        assertThat(ConflictName.kept(Name.of("main"), ConflictForm.REF, "web2", 1))
                .hasToString("main-web2");
    }
}

package dev.lockstep.cluster.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Precedence;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.NodeHome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests which key a node uses if it starts during a key renewal.
final class KeyRenewalTest {
    private static final UUID CLUSTER = new UUID(1, 2);
    private static final JoinTerms NEXT_TERMS = new JoinTerms(JoinTerms.Duty.WRITING_READER, Precedence.LOG);

    private final DurableFiles files = new DurableFiles();
    private NodeHome home;
    private StoreId old;
    private StoreId next;

    @BeforeEach
    void prepare(@TempDir Path disk) throws Exception {
        home = new NodeHome(new NodeId("web1"), Files.createDirectory(disk.resolve("folder")), disk.resolve("state"));
        Files.createDirectories(home.state().resolve("staged"));
        old = KeyFile.readOrMake(files, home.state()).store();
        LocalStore.open(home, files).become(identity(old, 0));
        Path renewal = Files.createDirectory(home.state().resolve("renewal"));
        next = KeyFile.readOrMake(files, renewal).store();
        NEXT_TERMS.write(renewal);
        identity(next, 1).write(files, renewal);
    }

    private Identity identity(StoreId store, int replacements) {
        return new Identity(
                CLUSTER, new Member(home.node(), store, new Address("10.0.0.1", 8001)), List.of(), replacements);
    }

    @Test
    void nodeKeepsItsOldKeyWhileKeyRotationIsUnfinished() throws Exception {
        assertThat(LocalStore.open(home, files).id()).isEqualTo(old);
    }

    @ParameterizedTest
    @ValueSource(strings = {KeyFile.FILE, JoinTerms.FILE, Identity.FILE})
    void keyRenewalCompletesAfterACrashWhileReplacingStateFiles(String file) throws Exception {
        assertThat(KeyRenewal.recordRemoval(home.state())).isTrue();
        for (boolean isAfter : List.of(false, true)) {
            assertThatThrownBy(() -> LocalStore.open(home, killedAt(home.state().resolve(file), isAfter)))
                    .hasMessage("killed");
        }

        assertThat(LocalStore.open(home, files).identity()).contains(identity(next, 1));
        assertThat(FolderMarker.read(home.folder()).map(FolderMarker::store)).contains(next);
        assertThat(JoinTerms.read(home.state())).isEqualTo(NEXT_TERMS);
        assertThat(KeyRenewal.recordRemoval(home.state()))
                .as("a later removal is not part of a key rotation")
                .isFalse();
    }

    private static DurableFiles killedAt(Path fatal, boolean isAfter) {
        return new DurableFiles() {
            @Override
            public void place(Path staged, Path target) throws IOException {
                if (isAfter || !target.equals(fatal)) {
                    super.place(staged, target);
                }
                if (target.equals(fatal)) {
                    throw new IOException("killed");
                }
            }
        };
    }
}

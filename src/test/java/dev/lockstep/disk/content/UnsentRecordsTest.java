package dev.lockstep.disk.content;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.disk.folder.NativeFolderRoot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class UnsentRecordsTest {
    @TempDir
    Path home;

    @Test
    void reopenedSendQueueOmitsSentAndPartlyWrittenRecords() throws IOException {
        Path file = home.resolve("undone-index/unsent");
        try (NativeFolderRoot state = NativeFolderRoot.open(home)) {
            UnsentRecords first = new UnsentRecords(state);
            for (String line : List.of("one", "two", "three")) {
                first.add(Bytes.utf8(line));
            }
            first.sent(first.oldest(2, 100));
            Files.write(file, new byte[21], StandardOpenOption.APPEND);

            new UnsentRecords(state).add(Bytes.utf8("four"));

            UnsentRecords last = new UnsentRecords(state);
            UnsentRecords.Batch rest = last.oldest(9, 100);
            assertThat(last.count()).isEqualTo(2);
            assertThat(rest.lines()).containsExactly(Bytes.utf8("three"), Bytes.utf8("four"));
            last.sent(rest);
            assertThat(file).doesNotExist();
        }
    }
}

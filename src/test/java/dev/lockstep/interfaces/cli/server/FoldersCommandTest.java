package dev.lockstep.interfaces.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.overview.ClusterView;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class FoldersCommandTest {
    /// Each letter is a member: a voter that is up (`u`), a voter that is down (`d`), or a reader (`r`). The
    /// first member is stopped.
    @ParameterizedTest
    @CsvSource({
        "u, false",
        "uu, true",
        "uuu, false",
        "uud, true",
        "uudr, true",
        "ruud, false",
        "uuuud, false",
        "ur, true"
    })
    void stopWarnsIfItEndsTheQuorum(String members, boolean warns) {
        String rows = IntStream.range(0, members.length())
                .mapToObj(i -> "{\"node\":\"n%d\",\"votes\":%b,\"answers\":%b}"
                        .formatted(i, members.charAt(i) != 'r', members.charAt(i) != 'd'))
                .collect(Collectors.joining(","));
        ClusterView cluster = ApiClient.read("{\"node\":\"n0\",\"nodes\":[" + rows + "]}", ClusterView.class);
        assertThat(FoldersCommand.isNeededForQuorum(cluster)).isEqualTo(warns);
    }
}

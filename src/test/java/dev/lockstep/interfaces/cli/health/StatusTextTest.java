package dev.lockstep.interfaces.cli.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.node.status.NodeStatus;
import dev.lockstep.interfaces.overview.ClusterView;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class StatusTextTest {
    private static final String LONG_NAME = "web-server-of-the-south-side-0";

    private static ClusterView cluster(String nodes) {
        return ApiClient.read("""
                {"verdict": {
                   "title": "%1$s1 has not answered for 22 minutes.",
                   "when": "No other node may fail until vault is back.",
                   "text": "The other two go on. %1$s1 brings itself up to date when it is back.",
                   "steps": [{"text": "See whether the machine runs and is connected. If it is, start it there:",
                              "command": "ssh 10.0.0.1 systemctl restart lockstep"}],
                   "warning": null, "also": ["3 files were changed in two places at once."]},
                 "nodes": [%2$s]}
                """.formatted(LONG_NAME, nodes), ClusterView.class);
    }

    private static String node(int number, String placed, String why, String note) {
        return """
                {"node": "%s%d", "role": "follower", "placed": %s, "why": "%s", "note": "%s"}
                """.formatted(LONG_NAME, number, placed, why, note);
    }

    @Test
    void longNamesAndLargeNumbersFitIntoATerminal() {
        String nodes = IntStream.range(1, 6)
                .mapToObj(number ->
                        node(number, "18422000000", "no answer for 22 minutes", "1 842 200 000 changes behind"))
                .collect(Collectors.joining(","));
        String text = StatusText.of(cluster(nodes), Map.of());
        assertThat(text.lines()).allMatch(line -> line.length() <= 80, "fits into 80 columns");
        assertThat(text)
                .contains(LONG_NAME + "5  follower  18422000000  no answer for 22")
                .contains("\n       ssh 10.0.0.1 systemctl restart lockstep\n");
    }

    @Test
    void wideStatusTableShowsTheExpectedColumnsInOrder() {
        ClusterView cluster = cluster("""
                {"node": "web1", "role": "leader", "placed": 7, "why": "in step", "note": null, "behind": 1,
                 "pending": 2, "toPlace": 3, "entries": 4, "address": "10.0.0.1:8001"}""");

        assertThat(StatusText.wide(cluster, Map.of())).endsWith("""
                NODE  ROLE    STATE    PLACED  BEHIND  PENDING  TO PLACE  ENTRIES  ADDRESS
                web1  leader  in step       7       1        2         3        4  10.0.0.1:8001
                """);
    }

    @Test
    void statusTableDoesNotWrapAShortNodeState() {
        assertThat(StatusText.of(cluster(node(1, "7", "at work", "2 changes left")), Map.of()))
                .endsWith("\nNODE                             ROLE      PLACED  STATE\n" + LONG_NAME
                        + "1  follower       7  at work (2 changes left)\n");
    }

    private static String lastLine(String... builds) {
        String nodes = IntStream.range(0, builds.length)
                .mapToObj(number -> """
                        {"node": "web%d", "role": "follower", "placed": 7, "why": "in step", "note": null, %s}
                        """.formatted(number + 1, builds[number]))
                .collect(Collectors.joining(","));
        return StatusText.of(cluster(nodes), Map.of()).lines().toList().getLast();
    }

    @Test
    void statusListsSoftwareVersionsOnlyIfTheyDifferBetweenMembers() {
        String current = "\"version\": \"1.0\", \"commit\": \"0123abcd\"";
        String older = "\"version\": \"1.0\", \"commit\": null";
        String unheard = "\"version\": null, \"commit\": null";
        assertThat(lastLine(current, current, unheard)).startsWith("web3 ");
        assertThat(lastLine(current, older, current))
                .isEqualTo("Builds differ: 1.0 (0123abcd) on web1, web3; 1.0 on web2");
    }

    private static String checked(String selfCheck) {
        NodeStatus status = ApiClient.read("""
                {"watch": "ok", "deletionsHalted": null, "pending": 0, "ownersUnset": ""%s}
                """.formatted(selfCheck), NodeStatus.class);
        String text = StatusText.of(cluster(node(1, "7", "at work", "2 changes left")), Map.of("web1", status));
        return text.substring(text.indexOf("left)\n") + 6);
    }

    @Test
    void statusShowsHowManyLocalChangesAReadOnlyNodeHasReverted() {
        assertThat(checked("""
                , "undone": {"changes": 0, "lastWritten": null, "files": 0, "bytes": 0, "unsent": 0, "isLarge": false}
                """)).isEmpty();
        assertThat(checked("""
                , "undone": {"changes": 3, "lastWritten": "a", "files": 1, "bytes": 9, "unsent": 2, "isLarge": true}
                """))
                .contains(
                        "web1 undone: the node has reverted 3 local changes since startup, for example in the file a\n",
                        "1 copy",
                        "2 versions are not",
                        "WARNING");
    }

    @Test
    void statusShowsDamageFoundByTheIntegrityCheck() {
        assertThat(checked("")).as("an older version reports no self-check").isEmpty();
        assertThat(checked("""
                , "selfCheck": {"isOn": true, "finishedMillis": 0, "repaired": 0, "differences": []}
                """)).isEmpty();
        assertThat(checked("""
                , "selfCheck": {"isOn": true, "finishedMillis": 1797940800000, "repaired": 2, "differences": ["a is missing here"]}
                """))
                .isEqualTo("web1 has repaired 2 files; 1 still wrong:\nweb1 wrong: a is missing here\n");
    }
}

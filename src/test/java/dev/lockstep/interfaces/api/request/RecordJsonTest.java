package dev.lockstep.interfaces.api.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.history.query.ChosenImage;
import dev.lockstep.history.query.Listing;
import dev.lockstep.history.query.PathHistory;
import dev.lockstep.history.verify.GatherReport;
import dev.lockstep.history.verify.SyncReport;
import dev.lockstep.history.verify.VerifyReport;
import dev.lockstep.interfaces.api.json.RecordJson;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.node.checks.IgnoreCheck;
import dev.lockstep.interfaces.node.status.NodeStatus;
import dev.lockstep.interfaces.overview.ClusterView;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

final class RecordJsonTest {
    private static final JsonMapper JSON = JsonMapper.shared();

    static Stream<Class<?>> records() {
        return Stream.of(RequestBodies.class.getClasses(), Responses.class.getClasses(), new Class<?>[] {
                    NodeStatus.class,
                    ClusterView.class,
                    Listing.class,
                    PathHistory.class,
                    SyncReport.class,
                    GatherReport.class,
                    VerifyReport.class,
                    IgnoreCheck.Ruling.class
                })
                .flatMap(Arrays::stream);
    }

    /// Adds an empty JSON object to each empty list, so that the test also reads every nested record.
    private static JsonNode filled(Class<? extends Record> type, JsonNode json) {
        JsonNode written = JSON.valueToTree(RecordJson.read(json, type));
        fill(written);
        return written;
    }

    private static void fill(JsonNode json) {
        if (json.isArray() && json.isEmpty()) {
            json.asArray().addNull();
        } else {
            json.forEach(RecordJsonTest::fill);
        }
    }

    @ParameterizedTest
    @MethodSource("records")
    void everyRecordTypeCanBeReadFromEmptyJsonObjects(Class<? extends Record> type) {
        JsonNode json = JSON.readTree("{\"ofANewerBuild\": [{}]}");
        for (int depth = 0; depth < 3; depth++) {
            json = filled(type, json);
        }
        Record value = RecordJson.read(json, type);

        assertThat(RecordJson.read(JSON.valueToTree(value), type)).isEqualTo(value);
    }

    @Test
    void missingFieldBecomesNullOnlyIfDeclaredNullable() {
        NodeStatus older = RecordJson.read(JSON.readTree("{\"node\": \"web1\", \"pid\": 7}"), NodeStatus.class);

        assertThat(older.node()).isEqualTo("web1");
        assertThat(older.pid()).isEqualTo(7);
        assertThat(older.deletionsHalted()).isNull();
        assertThat(older.ownersUnset()).isEmpty();
        assertThat(older.loosePlaces()).isEmpty();
        assertThat(older.undone().changes()).isZero();
    }

    /// A JSON value of the wrong type must not be read as `false` or 0, because both values have a meaning.
    /// `plan: false` performs a rewind instead of previewing it, and 0 is a valid log index.
    @ParameterizedTest
    @ValueSource(strings = {"\"yes\"", "\"\"", "{}", "[true]"})
    void valueOfTheWrongTypeIsTreatedAsMissing(String value) {
        JsonNode body = JSON.readTree("{\"to\": 7, \"plan\": %1$s, \"now\": %1$s}".formatted(value));

        assertThat(RecordJson.read(body, RequestBodies.Revert.class))
                .isEqualTo(new RequestBodies.Revert("7", "", false, null, null));
    }

    @Test
    void apiResponseCanBeParsedEvenIfFieldsAreRedacted() {
        SyncReport whole = new SyncReport(
                true,
                7,
                List.of(),
                List.of("web3"),
                List.of(new SyncReport.Unplaced("web2", "a", "full")),
                List.of("web4"),
                List.of());
        JsonNode shown = Fields.of("done unplaced{node}").shown(JSON.valueToTree(whole));

        assertThat(RecordJson.read(shown, SyncReport.class))
                .isEqualTo(new SyncReport(
                        true,
                        0,
                        List.of(),
                        List.of(),
                        List.of(new SyncReport.Unplaced("web2", "", ClusterView.HIDDEN)),
                        List.of(),
                        List.of()));
    }

    @Test
    void recordContainingMapsSurvivesAJsonRoundTrip() {
        Responses.Preview plan = new Responses.Preview(
                1,
                2,
                null,
                3,
                4,
                5,
                6,
                7,
                8,
                Map.of("back", 9),
                Map.of("back", List.of("a/")),
                List.of(new ChosenImage("a.db", "2027-01-05T10:00:00Z", "node1", true)));

        assertThat(RecordJson.read(JSON.valueToTree(plan), Responses.Preview.class))
                .isEqualTo(plan);
    }

    @Test
    void requestBodyUsesTheDocumentedNamesAndOmitsNulls() {
        assertThat(RecordJson.write(new RequestBodies.Verify(true, true, null)))
                .isEqualTo("{\"deep\":true,\"continue\":true}");
        assertThat(RecordJson.write(new RequestBodies.Lead("a\"\\\n"))).isEqualTo("{\"node\":\"a\\\"\\\\\\n\"}");
    }
}

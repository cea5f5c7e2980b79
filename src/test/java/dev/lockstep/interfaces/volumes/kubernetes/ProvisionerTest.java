package dev.lockstep.interfaces.volumes.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.lockstep.interfaces.volumes.Mounts;
import dev.lockstep.interfaces.volumes.NodeApi;
import dev.lockstep.interfaces.volumes.Volume;
import dev.lockstep.interfaces.volumes.VolumeName;
import dev.lockstep.interfaces.volumes.Volumes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

final class ProvisionerTest {
    private static final String CLAIMS = "/api/v1/persistentvolumeclaims";
    private static final String CLASS = "/apis/storage.k8s.io/v1/storageclasses/shared";
    private static final String PERSISTENT = "/api/v1/persistentvolumes";
    private static final VolumeName FIRST = new VolumeName("shop/uploads-aaaaaaaa");

    @TempDir
    private Path home;

    private FakeApiServer server;
    private OneNode node;
    private Volumes volumes;
    private Provisioner provisioner;
    private Instant now = Instant.parse("2026-12-21T13:00:00Z");

    @BeforeEach
    void start() throws IOException {
        server = new FakeApiServer(home);
        node = new OneNode(home.resolve("shared"));
        volumes = new Volumes(node);
        provisioner = another();
        server.put(CLASS, "{\"reclaimPolicy\": \"Delete\"}");
    }

    @AfterEach
    void stop() {
        server.close();
    }

    private Provisioner another() {
        return new Provisioner(server.client, volumes, node, () -> now);
    }

    /// @param id a letter that determines the claim's uid and creation time. A later letter gives a later time
    private ObjectNode claim(String name, char id) {
        return server.put(
                CLAIMS + "/" + name, """
                {"metadata": {"namespace": "shop", "name": "%s", "uid": "%s-1", "creationTimestamp": "2026-12-%dT13:00:00Z",
                              "annotations": {"volume.kubernetes.io/storage-provisioner": "csi.lockstep.dev"}},
                 "spec": {"storageClassName": "shared", "accessModes": ["ReadOnlyMany", "ReadWriteMany"],
                          "volumeMode": "Filesystem", "resources": {"requests": {"storage": "1Gi"}}}}
                """.formatted(name, String.valueOf(id).repeat(8), 10 + id - 'a'));
    }

    private ObjectNode persistent() {
        assertThat(server.all(PERSISTENT)).hasSize(1);
        return server.all(PERSISTENT).getFirst();
    }

    private void provisionWithFile(char id) throws Exception {
        claim("uploads", id);
        provisioner.round();
        Files.writeString(file(new VolumeName(handle())), "of " + id);
    }

    private String handle() {
        return persistent().at("/spec/csi/volumeHandle").asString();
    }

    private Path file(VolumeName volume) throws IOException {
        return volumes.directory(volume).resolve("photo");
    }

    private void deleteClaim() {
        server.delete(CLAIMS + "/uploads");
        persistent().putObject("status").put("phase", "Released");
    }

    private List<String> events(String namespace) {
        return server.all("/api/v1/namespaces/" + namespace + "/events").stream()
                .map(event -> event.at("/involvedObject/name").asString() + " "
                        + event.path("reason").asString() + ": "
                        + event.path("message").asString())
                .toList();
    }

    @Test
    void newVolumeIsWorldWritableAndUsesStorageClassSettings() throws Exception {
        server.put(CLASS, """
                {"reclaimPolicy": "Retain", "parameters": {"staleStart": "true"}, "mountOptions": ["noexec"]}""");
        claim("uploads", 'a');
        provisioner.round();

        assertThat(node.committed).containsEntry("volumes/shop/uploads-aaaaaaaa", "rwxrwxrwx");
        assertThat(persistent().path("spec")).isEqualTo(JsonMapper.shared().readTree("""
                {"storageClassName": "shared", "accessModes": ["ReadWriteMany", "ReadOnlyMany"],
                 "capacity": {"storage": "1Gi"}, "persistentVolumeReclaimPolicy": "Retain", "mountOptions": ["noexec"],
                 "claimRef": {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "namespace": "shop", "name": "uploads",
                              "uid": "aaaaaaaa-1"},
                 "csi": {"driver": "csi.lockstep.dev", "volumeHandle": "shop/uploads-aaaaaaaa",
                         "volumeAttributes": {"staleStart": "true"}}}"""));
    }

    @Test
    void nextClaimGetsNoOldFilesIfThePersistentVolumeWasDeletedBeforeItsClaim() throws Exception {
        provisionWithFile('a');
        persistent().putObject("status").put("phase", "Bound");
        server.client.delete(
                PERSISTENT + "/pvc-aaaaaaaa-1", persistent().at("/metadata/uid").asString());
        provisioner.round();
        assertThat(file(FIRST)).as("the claim still exists").exists();
        deleteClaim();
        provisioner.round();
        assertThat(server.all(PERSISTENT)).isEmpty();
        claim("uploads", 'b');
        provisioner.round();
        assertThat(volumes.directory(new VolumeName(handle()))).isEmptyDirectory();
    }

    @Test
    void finalizerIsAddedToOlderPersistentVolumesAndRemovedFromRetainedOnes() throws Exception {
        provisionWithFile('a');
        persistent().withObject("/metadata").putArray("finalizers").add("other");
        provisioner.round();
        assertThat(persistent().at("/metadata/finalizers").valueStream().map(JsonNode::asString))
                .containsExactly("other", PersistentVolume.FINALIZER);
        persistent().withObject("/spec").put("persistentVolumeReclaimPolicy", "Retain");
        provisioner.round();
        assertThat(persistent().at("/metadata/finalizers")).hasSize(1);
    }

    @Test
    void storageClassParameterEnablesOrderedReplication() throws Exception {
        server.put(CLASS, "{\"reclaimPolicy\": \"Delete\", \"parameters\": {\"ordered\": \"true\"}}");
        claim("uploads", 'a');
        provisioner.round();

        assertThat(node.read(".lockstepordered", NodeApi.Reading.AGREED).map(NodeApi.Document::text))
                .contains("/volumes/shop/uploads-aaaaaaaa/\n");
    }

    @Test
    void provisionerHandlesOnlyPendingLockstepVolumeClaims() throws Exception {
        claim("a", 'a').withObject("/metadata/annotations").put("volume.kubernetes.io/storage-provisioner", "nfs");
        claim("b", 'b').withObject("/spec").put("volumeName", "bound");
        claim("c", 'c').withObject("/metadata").put("deletionTimestamp", now.toString());
        claim("d", 'd').withObject("/metadata").remove("annotations");
        claim("e", 'e');
        provisioner.round();
        assertThat(handle()).isEqualTo("shop/e-eeeeeeee");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            accessModes   | ["ReadWriteOnce"]                  | would damage a database
            accessModes   | ["ReadWriteMany", "ReadWriteOnce"] | request only ReadWriteMany
            accessModes   | ["ReadWriteOncePod"]               | ReadWriteOncePod are refused
            volumeMode    | "Block"                            | is a directory
            dataSource    | {"name": "other"}                  | data source is refused
            dataSourceRef | {"name": "other"}                  | data source is refused
            selector      | {}                                 | selector is refused
            """)
    void unsupportedVolumeClaimIsReportedAndDoesNotBlockOtherClaims(String field, String value, String reason)
            throws Exception {
        claim("database", 'b')
                .withObject("/spec")
                .set(field, JsonMapper.shared().readTree(value));
        claim("uploads", 'a');
        provisioner.round();
        assertThat(events("shop"))
                .anyMatch(line -> line.startsWith("database ProvisioningFailed") && line.contains(reason));
        assertThat(volumes.list()).extracting(Volume::name).containsExactly(FIRST);
    }

    @Test
    void misspeltStorageClassParameterIsReportedOnceEveryTenMinutes() throws Exception {
        server.put(CLASS, "{\"parameters\": {\"stalestart\": \"true\"}}");
        claim("uploads", 'a');
        provisioner.round();
        provisioner.round();
        another().round();
        assertThat(events("shop")).singleElement().asString().contains("an invalid parameter, stalestart");

        now = now.plus(Duration.ofMinutes(10));
        provisioner.round();
        assertThat(events("shop")).hasSize(2);
        assertThat(volumes.list()).isEmpty();
    }

    @Test
    void overlongPersistentVolumeClaimNameIsRefused() throws Exception {
        claim("n".repeat(253), 'a');
        provisioner.round();
        assertThat(events("shop")).singleElement().asString().contains("at most 240");
    }

    @Test
    void interruptedProvisioningIsCompletedOnRetry() throws Exception {
        claim("uploads", 'a');
        server.answerOnce("POST " + PERSISTENT, 500, "{}");
        provisioner.round();
        assertThat(server.all(PERSISTENT)).isEmpty();
        provisioner.round();
        assertThat(handle()).isEqualTo(FIRST.text());
    }

    @Test
    void slowKubernetesControllerDoesNotOverwriteVolumePermissionsSetByAPod() throws Exception {
        claim("uploads", 'a');
        server.before("GET " + CLASS, () -> {
            another().round();
            Files.setAttribute(volumes.directory(FIRST), "unix:mode", 02770);
        });
        provisioner.round();
        assertThat(handle()).isEqualTo(FIRST.text());
        assertThat(node.committed).containsEntry(FIRST.path(), "rwxrwx---");
        assertThat(events("shop")).containsExactly("uploads ProvisioningSucceeded: created the volume " + FIRST);
    }

    @Test
    void slowControllerDoesNotRecreateARemovedVolume() throws Exception {
        claim("uploads", 'a');
        server.before("GET " + CLASS, () -> {
            another().round();
            deleteClaim();
            another().round();
        });
        provisioner.round();
        assertThat(volumes.list()).extracting(Volume::state).containsExactly(Volume.State.REMOVED);
        assertThat(server.all(PERSISTENT)).isEmpty();
    }

    @Test
    void slowControllerDoesNotRemoveARestoredVolume() throws Exception {
        provisionWithFile('a');
        deleteClaim();
        server.before("GET " + PERSISTENT + "/pvc-aaaaaaaa-1", () -> {
            another().round();
            volumes.restore(FIRST);
        });
        provisioner.round();
        assertThat(file(FIRST)).exists();
    }

    @Test
    void releasedVolumeIsDeletedOnlyAfterTheLastUnmount() throws Exception {
        provisionWithFile('a');
        Mounts mounts = new Mounts(volumes, home.resolve("run"));
        var _ = mounts.acquire(FIRST, "id", "pod shop/web-0", Duration.ZERO, false);
        deleteClaim();
        provisioner.round();
        assertThat(file(FIRST)).exists();
        assertThat(events("default")).singleElement().asString().contains("VolumeFailedDelete", "pod shop/web-0 on m1");

        mounts.release(FIRST, "id");
        mounts.reconcile();
        provisioner.round();
        assertThat(volumes.directory(FIRST)).doesNotExist();
        assertThat(server.all(PERSISTENT)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "/spec, persistentVolumeReclaimPolicy, Retain",
        "/status, phase, Bound",
        "/spec/csi, driver, nfs",
        "/metadata/annotations, pv.kubernetes.io/provisioned-by, somebody"
    })
    void provisionerDeletesOnlyItsOwnReclaimableVolumes(String parent, String field, String value) throws Exception {
        provisionWithFile('a');
        deleteClaim();
        persistent().withObject(parent).put(field, value);
        provisioner.round();
        assertThat(file(FIRST)).exists();
        assertThat(server.all(PERSISTENT)).hasSize(1);
    }

    @Test
    void volumeReferencedByAnotherPersistentVolumeIsKept() throws Exception {
        provisionWithFile('a');
        deleteClaim();
        ObjectNode second = server.put(PERSISTENT + "/second", """
                {"spec": {"csi": {"driver": "csi.lockstep.dev", "volumeHandle": "shop/uploads-aaaaaaaa"}}}""");
        provisioner.round();
        assertThat(file(FIRST)).exists();
        assertThat(persistent()).isEqualTo(second);
    }

    @Test
    void recreatedKubernetesClaimReusesItsDeletedVolumeOnlyAfterARestore() throws Exception {
        provisionWithFile('a');
        deleteClaim();
        provisioner.round();
        provisionWithFile('b');
        assertThat(handle()).isEqualTo("shop/uploads-bbbbbbbb");
        deleteClaim();
        provisioner.round();

        volumes.restore(FIRST);
        claim("uploads", 'c');
        provisioner.round();
        assertThat(handle()).isEqualTo(FIRST.text());
        assertThat(file(FIRST)).hasContent("of a");
        assertThat(events("shop")).contains("uploads ProvisioningSucceeded: took over the volume " + FIRST);
    }

    @Test
    void newPersistentVolumeClaimDoesNotReuseAnotherClaimsVolume() throws Exception {
        provisionWithFile('a');
        deleteClaim();
        VolumeName foreign = new VolumeName("bank/uploads-ffffffff");
        volumes.create(foreign, Map.of(Claim.LABEL, "bank/uploads"));
        claim("uploads", 'b');
        provisioner.round();
        assertThat(handle()).isEqualTo("shop/uploads-bbbbbbbb");
    }

    @Test
    void malformedPersistentVolumeListIsNotTreatedAsEmpty() throws Exception {
        provisionWithFile('a');
        claim("uploads", 'b');
        server.answerOnce("GET " + PERSISTENT, 200, "{}");
        assertThatIOException().isThrownBy(provisioner::round);
        assertThat(server.all(PERSISTENT)).hasSize(1);
    }
}

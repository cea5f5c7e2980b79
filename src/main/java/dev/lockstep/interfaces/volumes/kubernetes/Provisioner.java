package dev.lockstep.interfaces.volumes.kubernetes;

import dev.lockstep.interfaces.volumes.Volume;
import dev.lockstep.interfaces.volumes.VolumeName;
import dev.lockstep.interfaces.volumes.VolumeRefused;
import dev.lockstep.interfaces.volumes.Volumes;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.JsonNode;

/// Creates a volume and a PersistentVolume for each waiting claim, and removes both when the claim is deleted.
/// Every step is idempotent. [#round] may therefore be interrupted at any point, and may run on a former leader
/// and on the new leader at the same time. Used by a single thread.
///
/// A new claim reuses the volume of an earlier claim with the same name, provided that the volume exists and has
/// no PersistentVolume. A volume is in this state after `lockstep volumes restore`.
final class Provisioner {
    private static final Logger log = LoggerFactory.getLogger(Provisioner.class);

    private final KubernetesApi api;
    private final Volumes volumes;
    private final PodNode node;
    private final ObjectEvents events;

    Provisioner(KubernetesApi api, Volumes volumes, PodNode node, InstantSource clock) {
        this.api = api;
        this.volumes = volumes;
        this.node = node;
        this.events = new ObjectEvents(api, clock);
    }

    /// Processes all claims and volumes once. A failure is reported as an Event on the affected object, and does
    /// not block the other objects.
    void round() throws IOException, InterruptedException {
        List<Claim> waiting = Claim.waiting(api);
        List<PersistentVolume> existing = PersistentVolume.list(api);
        for (Claim claim : waiting) {
            try {
                provision(claim, existing);
            } catch (IOException | IllegalArgumentException failed) {
                warn(claim.reference(), "ProvisioningFailed", failed);
            }
        }
        for (PersistentVolume released : existing) {
            try {
                if (released.isToBeRemoved()) {
                    remove(released, existing);
                } else if (released.needsFinalizer() != released.hasFinalizer()) {
                    boolean _ = api.replace(released.path(), released.withFinalizer(released.needsFinalizer()));
                }
            } catch (IOException | IllegalArgumentException failed) {
                warn(released.reference(), "VolumeFailedDelete", failed);
            }
        }
    }

    private void warn(Map<String, String> about, String reason, Exception failure) throws InterruptedException {
        try {
            events.warn(about, reason, String.valueOf(failure.getMessage()));
        } catch (IOException unwritten) {
            // Kubernetes rejects new Events in a namespace that is being deleted.
            log.atWarn()
                    .addKeyValue("object", about.get("name"))
                    .addKeyValue("message", failure.getMessage())
                    .addKeyValue("cause", unwritten.getMessage())
                    .log("a Kubernetes Event could not be written");
        }
    }

    private void provision(Claim claim, List<PersistentVolume> existing) throws IOException, InterruptedException {
        if (existing.stream().anyMatch(one -> one.name().equals(claim.persistentVolumeName()))) {
            return;
        }
        JsonNode storageClass = api.find("/apis/storage.k8s.io/v1/storageclasses/" + claim.className())
                .orElseThrow(() -> new IOException("the storage class " + claim.className() + " does not exist"));
        Optional<String> refusal = claim.refusal().or(() -> refusal(storageClass));
        if (refusal.isPresent()) {
            throw new IllegalArgumentException(refusal.get());
        }
        Optional<VolumeName> earlier = earlier(claim, existing);
        VolumeName volume = earlier.orElseGet(claim::newVolume);
        if (storageClass.path("parameters").path(Volumes.ORDERED).asString("").equals("true")) {
            volumes.order(volume);
        }
        if (earlier.isEmpty()) {
            create(volume, claim);
        }
        TopDirectory.openIfNew(volumes.directory(volume));
        node.commit(volume.path());
        if (api.create(PersistentVolume.COLLECTION, PersistentVolume.describe(claim, storageClass, volume))) {
            log.atInfo().addKeyValue("volume", volume.text()).log("provisioned a volume for a claim");
            events.note(
                    claim.reference(),
                    "ProvisioningSucceeded",
                    (volume.equals(claim.newVolume()) ? "created the volume " : "took over the volume ")
                            + volume.text());
        }
    }

    /// Creates the volume for a claim, but fails if that volume was already removed. This driver's list of claims
    /// may be stale: another driver may have provisioned the claim, and the user may have deleted it since.
    /// Creating the volume again would make it impossible to restore the removed files.
    private void create(VolumeName volume, Claim claim) throws IOException {
        if (volumes.find(volume).filter(one -> one.state() != Volume.State.LIVE).isPresent()) {
            throw new IOException(
                    "the volume " + volume + " was removed; to restore it, run lockstep volumes restore " + volume);
        }
        volumes.create(volume, claim.labels());
    }

    private static Optional<String> refusal(JsonNode storageClass) {
        return storageClass.path("parameters").properties().stream()
                .filter(one -> !Set.of(Publication.STALE_START, Volumes.ORDERED).contains(one.getKey())
                        || !one.getValue().asString("").matches("true|false"))
                .findFirst()
                .map(wrong -> "the storage class has an invalid parameter, " + wrong.getKey() + ": " + wrong.getValue()
                        + "; Lockstep supports only " + Publication.STALE_START + " and " + Volumes.ORDERED
                        + ", with the value \"true\" or \"false\"");
    }

    /// Finds a volume that `claim` can reuse, because the volume belonged to an earlier claim with the same name.
    /// If there are several, returns the volume of the newest claim.
    private Optional<VolumeName> earlier(Claim claim, List<PersistentVolume> existing)
            throws IOException, InterruptedException {
        return volumes.list().stream()
                .filter(one -> one.state() == Volume.State.LIVE
                        && claim.qualifiedName().equals(one.labels().get(Claim.LABEL))
                        && !one.name().equals(claim.newVolume())
                        && existing.stream()
                                .noneMatch(other ->
                                        other.handle().equals(one.name().text())))
                .max(Comparator.comparing(one -> one.labels().getOrDefault(Claim.CREATED_LABEL, "")))
                .map(Volume::name);
    }

    /// Removes the volume first and the PersistentVolume last, so that a later call of [#round] retries an
    /// interrupted removal.
    private void remove(PersistentVolume released, List<PersistentVolume> existing)
            throws IOException, InterruptedException {
        // Read the PersistentVolume again, because the list may be minutes old. In that time, the reclaim policy
        // may have changed to Retain, or the volume may have been removed and restored.
        boolean isStillDue = api.find(released.path())
                .map(PersistentVolume::new)
                .filter(now -> now.uid().equals(released.uid()) && now.isToBeRemoved())
                .isPresent();
        if (!isStillDue) {
            return;
        }
        boolean isShared =
                existing.stream().anyMatch(other -> other.handle().equals(released.handle()) && !other.isToBeRemoved());
        if (!isShared) {
            removeVolume(new VolumeName(released.handle()));
        }
        // The object is deleted before its finalizer is removed, so that no round adds the finalizer again.
        api.delete(released.path(), released.uid());
        Optional<PersistentVolume> left = api.find(released.path())
                .map(PersistentVolume::new)
                .filter(now -> now.uid().equals(released.uid()) && now.hasFinalizer());
        if (left.isPresent()) {
            boolean _ = api.replace(released.path(), left.get().withFinalizer(false));
        }
    }

    private void removeVolume(VolumeName volume) throws IOException, InterruptedException {
        try {
            volumes.remove(volume);
            log.atInfo().addKeyValue("volume", volume.text()).log("removed the volume of a deleted claim");
        } catch (VolumeRefused refused) {
            if (refused.reason() != VolumeRefused.Reason.UNKNOWN) {
                throw refused;
            }
        }
    }
}

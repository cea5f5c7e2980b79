package dev.lockstep.interfaces.volumes.kubernetes;

import dev.lockstep.base.wire.Csi;
import dev.lockstep.interfaces.volumes.VolumeName;
import dev.lockstep.interfaces.volumes.kubernetes.BindMounts.Restriction;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusException;

/// A validated NodePublishVolume request. Invalid requests are refused with the status codes of the CSI
/// specification.
///
/// @param group the pod's `fsGroup`
/// @param user a human-readable name for the pod
/// @param mayBeStale whether the pod may start on stale files if no majority is reachable
record Publication(
        VolumeName volume,
        Path target,
        Set<Restriction> restrictions,
        OptionalInt group,
        String user,
        boolean mayBeStale) {
    /// The name of the storage class parameter that allows pods to start without a majority.
    static final String STALE_START = "staleStart";

    static final String UNKNOWN_USER = "a pod";

    Publication {
        restrictions = Set.copyOf(restrictions);
    }

    static Publication of(Csi.NodePublishVolumeRequest request) throws StatusException {
        Path target = target(request.getTargetPath());
        Csi.VolumeCapability capability = request.getVolumeCapability();
        if (!capability.hasMount() && !capability.hasBlock()) {
            throw invalid("volume_capability with an access type is required");
        }
        boolean isReadOnly = isReadOnly(capability.getAccessMode().getMode()) || request.getReadonly();
        if (capability.hasBlock() || !capability.getMount().getFsType().isEmpty()) {
            throw unsupported("a Lockstep volume is a directory: it cannot be a block device or have an fsType");
        }
        Map<String, String> context = request.getVolumeContextMap();
        String pod = context.get("csi.storage.k8s.io/pod.name");
        return new Publication(
                volume(request.getVolumeId()),
                target,
                restrictions(capability.getMount(), isReadOnly),
                group(capability.getMount().getVolumeMountGroup()),
                pod == null ? UNKNOWN_USER : "pod " + context.get("csi.storage.k8s.io/pod.namespace") + "/" + pod,
                "true".equals(context.get(STALE_START)));
    }

    boolean isReadOnly() {
        return restrictions.contains(Restriction.READ_ONLY);
    }

    static VolumeName volume(String id) throws StatusException {
        if (id.isEmpty()) {
            throw invalid("volume_id is required");
        }
        try {
            return new VolumeName(id);
        } catch (IllegalArgumentException malformed) {
            throw Status.NOT_FOUND.withDescription(malformed.getMessage()).asException();
        }
    }

    static Path target(String text) throws StatusException {
        if (!text.startsWith("/")
                || text.contains("\0")
                || Path.of(text).normalize().getNameCount() == 0) {
            throw invalid("target_path is required and must be an absolute path");
        }
        return Path.of(text).normalize();
    }

    private static boolean isReadOnly(Csi.VolumeCapability.AccessMode.Mode mode) throws StatusException {
        return switch (mode) {
            case MULTI_NODE_MULTI_WRITER -> false;
            case MULTI_NODE_READER_ONLY -> true;
            case UNKNOWN -> throw invalid("volume_capability.access_mode is required");
            case SINGLE_NODE_WRITER, UNRECOGNIZED ->
                throw unsupported("Lockstep cannot restrict a volume to one node: the first access mode of the"
                        + " PersistentVolume must be ReadWriteMany or ReadOnlyMany");
        };
    }

    private static Set<Restriction> restrictions(Csi.VolumeCapability.MountVolume mount, boolean isReadOnly)
            throws StatusException {
        Set<Restriction> all = isReadOnly ? EnumSet.of(Restriction.READ_ONLY) : EnumSet.noneOf(Restriction.class);
        for (String option : mount.getMountFlagsList()) {
            // Mount options may contain passwords, so the message lists the supported options instead of the
            // rejected option.
            all.add(Restriction.of(option)
                    .orElseThrow(() -> invalid("unsupported mount option; the supported options are "
                            + Arrays.stream(Restriction.values())
                                    .map(known -> known.option)
                                    .toList())));
        }
        return all;
    }

    private static OptionalInt group(String text) throws StatusException {
        if (text.isEmpty()) {
            return OptionalInt.empty();
        }
        if (!text.matches("[0-9]{1,10}") || Long.parseLong(text) > Integer.MAX_VALUE) {
            throw invalid("volume_mount_group is not a numeric group id: " + text);
        }
        return OptionalInt.of(Integer.parseInt(text));
    }

    private static StatusException invalid(String why) {
        return Status.INVALID_ARGUMENT.withDescription(why).asException();
    }

    private static StatusException unsupported(String why) {
        return Status.FAILED_PRECONDITION.withDescription(why).asException();
    }
}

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

/// A checked NodePublishVolume request. The codes of its refusals are those of the CSI specification.
///
/// @param group      the pod's `fsGroup`
/// @param user       the pod, for people
/// @param mayBeStale whether the pod starts without a majority
record Publication(
        VolumeName volume,
        Path target,
        Set<Restriction> restrictions,
        OptionalInt group,
        String user,
        boolean mayBeStale) {
    /// The parameter of a storage class.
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
            throw unsupported("a volume of Lockstep is a directory: it is no block device, and has no fsType");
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
            throw invalid("target_path is required, as an absolute path");
        }
        return Path.of(text).normalize();
    }

    private static boolean isReadOnly(Csi.VolumeCapability.AccessMode.Mode mode) throws StatusException {
        return switch (mode) {
            case MULTI_NODE_MULTI_WRITER -> false;
            case MULTI_NODE_READER_ONLY -> true;
            case UNKNOWN -> throw invalid("volume_capability.access_mode is required");
            case SINGLE_NODE_WRITER, UNRECOGNIZED ->
                throw unsupported("Lockstep cannot keep other nodes from a volume: the first access mode of the"
                        + " PersistentVolume must be ReadWriteMany or ReadOnlyMany");
        };
    }

    private static Set<Restriction> restrictions(Csi.VolumeCapability.MountVolume mount, boolean isReadOnly)
            throws StatusException {
        Set<Restriction> all = isReadOnly ? EnumSet.of(Restriction.READ_ONLY) : EnumSet.noneOf(Restriction.class);
        for (String option : mount.getMountFlagsList()) {
            // Options may contain passwords, so the message names only the known ones.
            all.add(Restriction.of(option)
                    .orElseThrow(() -> invalid("a mount option is none of "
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
            throw invalid("volume_mount_group is not the number of a group: " + text);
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

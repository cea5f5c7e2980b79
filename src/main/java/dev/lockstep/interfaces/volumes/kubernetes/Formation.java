package dev.lockstep.interfaces.volumes.kubernetes;

import dev.lockstep.disk.state.PodFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;

/// Decides whether this machine creates (founds) the cluster or joins it. The decision is passed to the node's
/// container in files (see `container.sh`). The files `secret` and `with` are the input for
/// `lockstep up --join-only`. The file `found` exists on only one machine, which then runs `lockstep init`. Used
/// by a single thread.
///
/// The founder is the first machine that writes its ticket (a random identifier) into the [ClusterSecret]. A
/// machine may write its ticket only after every pod has confirmed in the Secret that its machine has no Lockstep
/// state. In addition, no PersistentVolume of an earlier cluster may exist, because the Secret of that cluster
/// may have been deleted.
///
/// The founder keeps its ticket on its own disk until the cluster is created, and then deletes the ticket. A
/// founder that later loses its state therefore joins the cluster like any other machine.
final class Formation {
    private static final String DAEMON_SET = "lockstep";
    private static final String PODS = "?labelSelector=app.kubernetes.io%2Fname%3Dlockstep";
    /// The maximum number of addresses that `lockstep up` accepts.
    private static final int ADDRESSES_MAX = 64;

    private final KubernetesApi api;
    private final PodNode node;
    private final String name;
    private final PodFiles handed;

    /// @param name the name of this machine in Kubernetes
    /// @param handed the files that the node's container reads, on the same disk as the node's state
    Formation(KubernetesApi api, PodNode node, String name, PodFiles handed) {
        this.api = api;
        this.node = node;
        this.name = name;
        this.handed = handed;
    }

    /// @return one line that tells the user why this machine is not a cluster member yet; empty if it is a member
    Optional<String> round() throws IOException, InterruptedException {
        ClusterSecret secret = new ClusterSecret(api);
        if (node.hasBeenMember()) {
            handed.delete("found");
            handed.delete("ticket");
            handOver(secret.change(terms -> terms.with(name).foundedBy("before " + name)), pods());
            return Optional.empty();
        }
        ClusterSecret.Terms terms = secret.change(known -> known.with(name));
        List<JsonNode> pods = pods();
        if (terms.founder().isEmpty()) {
            Optional<String> obstacle = obstacle(terms, pods);
            if (obstacle.isPresent()) {
                return obstacle;
            }
            terms = apply(terms);
        }
        boolean isFounder = read("ticket").equals(Optional.of(terms.founder()));
        if (isFounder) {
            handed.write("found", "");
        }
        handOver(terms, pods);
        return Optional.of(
                isFounder ? "founding the cluster" : "joining the cluster; see the log of the container \"node\"");
    }

    private Optional<String> obstacle(ClusterSecret.Terms terms, List<JsonNode> pods)
            throws IOException, InterruptedException {
        int wanted = api.find("/apis/apps/v1/namespaces/" + api.namespace() + "/daemonsets/" + DAEMON_SET)
                .map(set -> set.at("/status/desiredNumberScheduled").asInt(0))
                .orElse(0);
        Set<String> machines =
                pods.stream().map(pod -> pod.at("/spec/nodeName").asString("")).collect(Collectors.toSet());
        long blank = machines.stream().filter(terms.nodes()::contains).count();
        if (wanted == 0 || blank < Math.max(wanted, machines.size())) {
            return Optional.of("the cluster will be created when all pods of the DaemonSet are running; " + blank
                    + " of "
                    + Math.max(wanted, machines.size()) + " are running");
        }
        // A deleted PersistentVolume keeps its finalizer until a cluster exists whose leader removes it.
        return PersistentVolume.list(api).stream()
                .filter(old -> !old.isDeleted() || old.isBound())
                .findFirst()
                .map(old -> "cannot create a new cluster, because the PersistentVolume " + old.name()
                        + " belongs to an earlier cluster: start the machines of the earlier cluster again, or delete"
                        + " that cluster's PersistentVolumes");
    }

    /// Tries to register this machine in the Secret as the founder, which is the machine that creates the
    /// cluster.
    ///
    /// @param checked the content of the Secret when the conditions for creating a cluster were checked. If the
    ///     Secret has been recreated since then, this method does not change it.
    private ClusterSecret.Terms apply(ClusterSecret.Terms checked) throws IOException, InterruptedException {
        String ticket = read("ticket").orElseGet(() -> name + " " + ClusterSecret.randomText());
        handed.write("ticket", ticket);
        return new ClusterSecret(api)
                .change(now -> now.secret().equals(checked.secret()) ? now.foundedBy(ticket) : now);
    }

    private List<JsonNode> pods() throws IOException, InterruptedException {
        return api.list("/api/v1/namespaces/" + api.namespace() + "/pods" + PODS, _ -> true);
    }

    /// Writes the files for the node's container. The file `with` is written last, because the container waits
    /// for that file.
    private void handOver(ClusterSecret.Terms terms, List<JsonNode> pods) throws IOException {
        String addresses = pods.stream()
                .map(pod -> pod.at("/status/hostIP").asString(""))
                .filter(address -> !address.isEmpty())
                .distinct()
                .sorted()
                .limit(ADDRESSES_MAX)
                .collect(Collectors.joining(","));
        for (JsonNode pod : pods) {
            if (pod.at("/spec/nodeName").asString("").equals(name)) {
                handed.write(
                        PodFiles.NAME,
                        api.namespace() + "/" + pod.at("/metadata/name").asString(""));
            }
        }
        handed.write("secret", terms.secret());
        if (!addresses.isEmpty()) {
            handed.write("with", addresses);
        }
    }

    private Optional<String> read(String file) throws IOException {
        Path path = handed.directory().resolve(file);
        return Files.exists(path) ? Optional.of(Files.readString(path)) : Optional.empty();
    }
}

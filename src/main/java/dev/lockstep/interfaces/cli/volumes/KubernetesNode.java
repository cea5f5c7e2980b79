package dev.lockstep.interfaces.cli.volumes;

import dev.lockstep.cluster.members.FolderMarker;
import dev.lockstep.cluster.members.Identity;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.VolumeNode;
import dev.lockstep.interfaces.node.status.NodeStatus;
import dev.lockstep.interfaces.overview.ClusterView;
import dev.lockstep.interfaces.volumes.kubernetes.PodNode;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/// Lets the Kubernetes driver talk to the Lockstep node in the same pod, through the HTTP API.
final class KubernetesNode implements PodNode {
    private static final Duration ORDER_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration COMMIT_PATIENCE = Duration.ofSeconds(20);
    private static final Set<String> HEALTHY_TONES = Set.of("ok", "busy");

    private final ApiClient.Connection connection;
    private final Path folder;
    private final Path state;

    KubernetesNode(ApiClient.Connection connection, Path folder, Path state) {
        this.connection = connection;
        this.folder = folder;
        this.state = state;
    }

    @Override
    public boolean hasBeenMember() throws IOException {
        return Identity.read(state).isPresent() || FolderMarker.isIn(folder);
    }

    @Override
    public boolean isLeader() throws IOException, InterruptedException {
        NodeStatus status = connection.open().status();
        return status.hasQuorum() && status.node().equals(status.leader());
    }

    @Override
    public Condition condition() throws IOException, InterruptedException {
        ApiClient client = connection.open();
        return new Condition(
                client.quietly("/readyz").statusCode() == HttpURLConnection.HTTP_OK,
                roster(client).hasJoined(),
                client.status().commitIndex());
    }

    @Override
    public boolean hasPlaced(long logIndex) throws IOException, InterruptedException {
        return connection.open().quietly("/v1/placed/" + logIndex + "?wait=1").statusCode()
                == HttpURLConnection.HTTP_NO_CONTENT;
    }

    @Override
    public List<Colleague> colleagues() throws IOException, InterruptedException {
        return roster(connection.open()).members().stream()
                .map(one -> new Colleague(one.node(), one.votes(), one.reader()))
                .toList();
    }

    private static Responses.Roster roster(ApiClient client) throws IOException {
        return client.quietly("/v1/members").as(Responses.Roster.class);
    }

    @Override
    public Health health() throws IOException, InterruptedException {
        List<ClusterView.Row> answering =
                cluster().nodes().stream().filter(ClusterView.Row::answers).toList();
        return new Health(
                answering.stream().map(ClusterView.Row::node).collect(Collectors.toSet()),
                answering.stream()
                        .filter(one -> HEALTHY_TONES.contains(one.tone()))
                        .map(ClusterView.Row::node)
                        .collect(Collectors.toSet()));
    }

    @Override
    public boolean isRedundant() throws IOException, InterruptedException {
        return cluster().isRedundant();
    }

    private ClusterView cluster() throws IOException, InterruptedException {
        return connection.open().quietly("/v1/cluster").as(ClusterView.class);
    }

    @Override
    public void transferVote(String voter, String heir) throws IOException, InterruptedException {
        order("transfer-vote", new RequestBodies.TransferVote(voter, heir));
    }

    @Override
    public void prepareLoss(String voter) throws IOException, InterruptedException {
        order("prepare-loss", new RequestBodies.PrepareLoss(voter));
    }

    @Override
    public void remove(String member) throws IOException, InterruptedException {
        order("remove", new RequestBodies.Dismiss(member, false));
    }

    private void order(String operation, Record body) throws IOException, InterruptedException {
        var _ = connection
                .open()
                .post("/v1/members/" + operation, body, ORDER_TIMEOUT)
                .as(Responses.Done.class);
    }

    @Override
    public boolean commitOwnChanges() throws IOException, InterruptedException {
        ApiClient client = connection.open();
        return !client.status().hasQuorum() || client.sync(COMMIT_PATIENCE).statusCode() == HttpURLConnection.HTTP_OK;
    }

    @Override
    public void commit(String path) throws IOException {
        List<String> unsettled =
                new VolumeNode(connection).gather(path, COMMIT_PATIENCE).unsettled();
        if (!unsettled.isEmpty()) {
            throw new IOException("waiting for " + path + ": " + unsettled.getFirst());
        }
    }
}

package dev.lockstep.interfaces.cli.client;

import static java.net.HttpURLConnection.HTTP_ACCEPTED;
import static java.net.HttpURLConnection.HTTP_CONFLICT;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.net.HttpURLConnection.HTTP_OK;
import static java.net.HttpURLConnection.HTTP_PRECON_FAILED;

import dev.lockstep.base.periodic.Polling;
import dev.lockstep.history.query.Listing;
import dev.lockstep.history.verify.GatherReport;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.volumes.NodeApi;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/// Gives the drivers and commands for container volumes access to a node through the HTTP API. Each operation
/// opens a new connection, because the node may have restarted.
public final class VolumeNode implements NodeApi {
    private static final Duration ASK_AGAIN = Duration.ofMillis(250);

    private final ApiClient.Connection connection;

    public VolumeNode(ApiClient.Connection connection) {
        this.connection = connection;
    }

    private ApiClient client() throws IOException {
        try {
            return connection.open();
        } catch (InterruptedException stopped) {
            throw interrupted();
        }
    }

    private static InterruptedIOException interrupted() {
        Thread.currentThread().interrupt();
        return new InterruptedIOException("interrupted");
    }

    @Override
    public String name() throws IOException {
        return client().status().node();
    }

    @Override
    public Path folder() throws IOException {
        return Path.of(client().status().folder());
    }

    @Override
    public Set<String> members() throws IOException {
        return Set.copyOf(client().members());
    }

    @Override
    public boolean awaitMajority(Duration patience) throws IOException {
        long deadline = System.nanoTime() + patience.toNanos();
        Polling polling = Polling.every(ASK_AGAIN);
        try {
            return polling.atMost(patience)
                    .until(() -> polling.atMost(Polling.left(deadline))
                            .retry(() -> client().status())
                            .hasQuorum());
        } catch (InterruptedException stopped) {
            throw interrupted();
        }
    }

    @Override
    public Optional<Document> read(String path, Reading reading) throws IOException {
        ApiClient.Answer answer = client().quietly(uri("files", path) + query(reading));
        return answer.statusCode() == HTTP_NOT_FOUND
                ? Optional.empty()
                : Optional.of(new Document(answer.revision(), answer.text()));
    }

    @Override
    public List<Child> list(String directory, Reading reading) throws IOException {
        return entries(directory, reading).stream()
                .map(entry -> new Child(entry.name(), entry.type().equals("directory"), entry.revision()))
                .toList();
    }

    /// Returns all entries of a directory, or an empty list if the directory does not exist.
    public List<Listing.ListedEntry> entries(String directory, Reading reading) throws IOException {
        List<Listing.ListedEntry> entries = new ArrayList<>();
        for (String after = "";
                ;
                after = "&after=" + PathArgument.parameter(entries.getLast().name())) {
            ApiClient.Answer answer = client().quietly(uri("list", directory) + query(reading) + after);
            List<Listing.ListedEntry> page = answer.statusCode() == HTTP_NOT_FOUND
                    ? List.of()
                    : answer.as(Listing.class).entries();
            entries.addAll(page);
            if (page.size() < ApiClient.LIST_PAGE) {
                return entries;
            }
        }
    }

    @Override
    public boolean replace(String path, Optional<String> revision, String text) throws IOException {
        ApiClient.Answer answer = client().replace(uri("files", path), revision.orElse(null), text);
        if (answer.statusCode() == HTTP_PRECON_FAILED) {
            return false;
        }
        answer.requireSuccess();
        return true;
    }

    @Override
    public void makeDirectory(String path) throws IOException {
        makeDirectory(path, "");
    }

    @Override
    public void makePrivateDirectory(String path) throws IOException {
        makeDirectory(path, "?mode=700");
    }

    private void makeDirectory(String path, String query) throws IOException {
        ApiClient.Answer answer = client().put(uri("directories", path) + query);
        if (answer.statusCode() != HTTP_CONFLICT || !isDirectory(path)) {
            answer.requireSuccess();
        }
    }

    private boolean isDirectory(String path) throws IOException {
        return client().quietly(uri("list", path) + "?limit=1").statusCode() == HTTP_OK;
    }

    @Override
    public boolean deleteDirectory(String path, String revision, long until) throws IOException {
        while (true) {
            ApiClient.Answer answer = client().delete(uri("directories", path) + "?until=" + until, revision);
            int status = answer.statusCode();
            if (status == HTTP_NOT_FOUND || status == HTTP_PRECON_FAILED || status == HTTP_CONFLICT) {
                return status == HTTP_NOT_FOUND;
            }
            if (status != HTTP_ACCEPTED) {
                answer.requireSuccess();
                return true;
            }
        }
    }

    @Override
    public Gathered gather(String path, Duration patience) throws IOException {
        return await(uri("gather", path), patience);
    }

    @Override
    public Gathered commitEverywhere(String path, Duration patience) throws IOException {
        return await(uri("gather", path) + "?until=committed", patience);
    }

    private Gathered await(String uri, Duration patience) throws IOException {
        GatherReport report = client().post(
                        uri,
                        new RequestBodies.Gather(false, patience.toMillis()),
                        patience.plus(ApiClient.GATHER_MARGIN))
                .as(GatherReport.class);
        boolean isUnexplained = !report.done() && report.unsettled().isEmpty();
        return new Gathered(
                report.index(),
                report.done() ? List.of() : isUnexplained ? List.of("the request timed out") : report.unsettled());
    }

    @Override
    public void rewind(String path, long to, long now) throws IOException {
        RequestBodies.Revert asked = new RequestBodies.Revert(Long.toString(to), "", true, false, now);
        try (InputStream lines = client().openPost(uri("rewind", path), asked)) {
            Responses.Rewound result = ApiClient.read(RewindRequest.last(lines), Responses.Rewound.class);
            if (result.undo() == null) {
                throw new IOException(RewindRequest.interruption(result));
            }
            RewindRequest.showLeft(result);
        } catch (ApiClient.Refused refused) {
            // Status 404 means that the volume had no directory, so there is nothing to restore.
            if (refused.statusCode() != HTTP_NOT_FOUND) {
                throw refused;
            }
        }
    }

    private static String uri(String route, String path) {
        return "/v1/" + route + "/" + PathArgument.encode(path);
    }

    private static String query(Reading reading) {
        return "?consistency=" + (reading == Reading.LOCAL ? "local" : "linearizable");
    }
}

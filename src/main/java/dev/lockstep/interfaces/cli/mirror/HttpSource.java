package dev.lockstep.interfaces.cli.mirror;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Escaped;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.folder.metadata.PlainMode;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.api.request.ApiCall;
import dev.lockstep.interfaces.api.request.PathParameter;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.mirror.MirrorEntry;
import dev.lockstep.interfaces.mirror.MirrorSource;
import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.HttpURLConnection;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Reads one directory of the folder through the HTTP API. Not thread-safe.
final class HttpSource implements MirrorSource {
    /// A server verifies a file before it sends the first byte. It is assumed to read at least this fast.
    private static final long VERIFIED_BYTES_PER_SECOND = 20 << 20;

    /// The maximum number of files of one update that are requested although they have changed since. The server
    /// reconstructs an earlier tree for each, so a new listing is cheaper.
    private static final int PAST_CONTENTS_MAX = 256;

    /// A server of version 1.2 does not report the mode of the folder's top directory.
    private static final PlainMode USUAL_TOP = PlainMode.ofReplicated(0755, "");

    private final MirrorServers servers;
    private final RelativePath top;
    private final CopyMode mode;
    private final String group;
    private boolean areModesKnown;
    private long pastIndex;
    private int pastContents;

    HttpSource(MirrorServers servers, RelativePath top, CopyMode mode, CopyGroup group) {
        this.servers = servers;
        this.top = top;
        this.mode = mode;
        this.group = group.name();
        this.areModesKnown = group.isApplied() && !mode.isNew();
    }

    @Override
    public Position list(RelativePath directory, OptionalLong at, EntrySink sink) throws IOException {
        String target = uri("entries", directory) + "?end=true&";
        HttpURLConnection response = at.isEmpty()
                ? servers.get(target + "consistency=linearizable", 0, Duration.ZERO)
                : getPast(target + "at=" + at.getAsLong(), 0, Duration.ZERO);
        try (BufferedReader lines =
                new BufferedReader(new InputStreamReader(response.getInputStream(), StandardCharsets.UTF_8))) {
            Position position = position(response);
            boolean isWhole = false;
            for (String text = lines.readLine(); text != null; text = lines.readLine()) {
                JsonNode line = JsonMapper.shared().readTree(text);
                isWhole = line.has("end");
                if (!isWhole) {
                    listed(directory, path(line.path("path")).relativeTo(top), line, sink);
                }
            }
            if (!isWhole) {
                throw new EOFException("the server's list of files was truncated");
            }
            if (directory.isRoot()) {
                if (!followsModeHeader(response) && top.isRoot() && mode.isNew()) {
                    mode.narrow(USUAL_TOP, false);
                }
                areModesKnown = true;
            }
            return position;
        } catch (JacksonException | IllegalArgumentException | DateTimeException malformed) {
            throw malformed(malformed);
        }
    }

    private void listed(RelativePath directory, RelativePath path, JsonNode line, EntrySink sink) throws IOException {
        MirrorEntry entry = entry(line);
        if (!path.relativeTo(directory).isRoot()) {
            sink.accept(path, entry);
        } else if (!entry.content().isDirectory()) {
            throw new Unsuitable("/" + top.resolve(path)
                    + " is a file or symlink on the server; mirror the directory that contains it");
        } else if (path.isRoot() && !top.isRoot()) {
            mode.narrow(permissions(line), false);
        }
    }

    /// Returns false if the server is too old to say who can use the directory.
    private boolean followsModeHeader(HttpURLConnection response) throws IOException {
        String effective = response.getHeaderField(Responses.MODE_HEADER);
        if (effective != null) {
            mode.narrow(PlainMode.decode(effective), true);
        }
        return effective != null;
    }

    @Override
    public FeedPage changes(long since, Duration patience) throws IOException {
        if (!areModesKnown) {
            throw new Outdated("only a listing has the permissions of all entries");
        }
        HttpURLConnection response = getPast(
                uri("changes", RelativePath.ROOT) + "?agreed=true&consistency=linearizable&since=" + since + "&wait="
                        + patience.toSeconds(),
                0,
                patience);
        try (InputStream body = response.getInputStream()) {
            JsonNode page = JsonMapper.shared().readTree(body.readAllBytes());
            Position current = position(response);
            List<EntryChange> changes = new ArrayList<>();
            for (JsonNode line : page.required("changes")) {
                change(line).ifPresent(changes::add);
            }
            boolean _ = followsModeHeader(response);
            long index = page.required("index").asLong();
            return new FeedPage(new Position(current.origin(), index), changes, index >= current.index());
        } catch (JacksonException | IllegalArgumentException | DateTimeException malformed) {
            throw malformed(malformed);
        }
    }

    private Optional<EntryChange> change(JsonNode line) throws IOException {
        String what = line.path("what").asString();
        boolean isRemoval = what.equals("deleted") || what.equals("forgotten");
        Optional<RelativePath> path = Optional.of(path(line.path("path")));
        Optional<RelativePath> from = line.hasNonNull("from") ? Optional.of(path(line.path("from"))) : Optional.empty();
        if (Stream.concat(path.stream(), from.stream()).anyMatch(top::startsWith)) {
            if (what.equals("attributes") && from.isEmpty()) {
                if (path.get().equals(top)) {
                    mode.narrow(permissions(line), false);
                }
                return Optional.empty();
            }
            throw new Outdated("the mirrored directory has been moved, replaced or deleted");
        }
        return Optional.of(new EntryChange(
                line.required("index").asLong(),
                inside(isRemoval ? path : from),
                isRemoval ? Optional.empty() : inside(path),
                entry(line),
                Revision.parse(line.path("revision").asString())));
    }

    private Optional<RelativePath> inside(Optional<RelativePath> inFolder) {
        return inFolder.filter(path -> path.startsWith(top)).map(path -> path.relativeTo(top));
    }

    @Override
    public InputStream open(RelativePath path, Content.File content, long at, long offset) throws IOException {
        String target = uri("contents", path) + "?digest=" + content.digest();
        Duration patience = Duration.ofSeconds(content.sizeBytes() / VERIFIED_BYTES_PER_SECOND);
        HttpURLConnection response;
        try {
            // Without the log index, all mirrors request the same URL, which a cache can answer.
            response = getPast(target, offset, patience);
        } catch (Outdated notCurrent) {
            pastContents = at == pastIndex ? pastContents + 1 : 1;
            pastIndex = at;
            if (pastContents > PAST_CONTENTS_MAX) {
                throw notCurrent;
            }
            response = getPast(target + "&at=" + at, offset, patience);
        }
        InputStream body = response.getInputStream();
        if (response.getResponseCode() == HttpURLConnection.HTTP_OK) {
            // A cache may ignore the range.
            body.skipNBytes(offset);
        }
        return body;
    }

    @Override
    public Optional<InputStream> openBatch(List<MirrorEntry> files) throws IOException {
        String target = uri("contents", RelativePath.ROOT) + "?digest="
                + Digest.ofAll(files.stream().map(file -> (Content.File) file.content())) + "&ids="
                + files.stream().map(file -> Long.toString(file.id())).collect(Collectors.joining(","));
        try {
            return Optional.of(servers.get(target, 0, Duration.ZERO).getInputStream());
        } catch (MirrorServers.ServerFailure failure) {
            // A proxy may refuse the route or its long URL, and still pass the requests for single files.
            // nginx answers 502 if the URL and the response's headers together exceed its buffer.
            if (failure.status() >= HttpURLConnection.HTTP_BAD_REQUEST
                    && failure.status() <= HttpURLConnection.HTTP_BAD_GATEWAY) {
                return Optional.empty();
            }
            throw failure;
        }
    }

    /// Requests something that the server may no longer have.
    private HttpURLConnection getPast(String target, long offset, Duration patience) throws IOException {
        try {
            return servers.get(target, offset, patience);
        } catch (MirrorServers.ServerFailure failure) {
            boolean isGone = failure.status() == HttpURLConnection.HTTP_GONE
                    || failure.status() == HttpURLConnection.HTTP_NOT_FOUND;
            throw isGone ? new Outdated(String.valueOf(failure.getMessage())) : failure;
        }
    }

    private String uri(String resource, RelativePath path) {
        return "/v1/" + resource + "/" + PathArgument.encode(top.resolve(path).toString());
    }

    private Position position(HttpURLConnection response) throws IOException {
        String cluster = response.getHeaderField(Responses.CLUSTER_HEADER);
        long index = response.getHeaderFieldLong(ApiCall.INDEX, -1);
        if (cluster == null || index < 0) {
            throw new Unsuitable(response.getURL().getAuthority() + " does not run Lockstep 1.1 or later");
        }
        return new Position("/" + top + " of cluster " + cluster, index);
    }

    private static RelativePath path(JsonNode text) {
        return PathParameter.shown(text.asString());
    }

    private static PlainMode permissions(JsonNode line) {
        return PlainMode.ofReplicated(
                Integer.parseInt(line.path("mode").asString(), 8),
                line.path("group").asString());
    }

    private MirrorEntry entry(JsonNode line) {
        Content content = switch (line.path("type").asString()) {
            case "file" ->
                new Content.File(
                        Digest.parse(line.path("digest").asString()),
                        line.path("size").asLong());
            case "directory" -> new Content.Directory();
            case "symlink" ->
                new Content.Symlink(Escaped.parse(line.path("target").asString()));
            default -> throw new IllegalArgumentException("unknown type of entry");
        };
        Instant modified = Instant.parse(line.path("modified").asString());
        return new MirrorEntry(
                line.required("id").asLong(),
                content,
                permissions(line).onCopyOfGroup(group),
                TimeUnit.NANOSECONDS.convert(Duration.ofSeconds(modified.getEpochSecond(), modified.getNano())),
                Revision.parse(line.path("changed").asString()),
                MirrorEntry.UNVERIFIED);
    }

    private static IOException malformed(RuntimeException cause) {
        return new IOException(
                "the server's response is invalid: "
                        + String.valueOf(cause.getMessage()).lines().findFirst().orElse(""),
                cause);
    }
}

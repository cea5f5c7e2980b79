package dev.lockstep.interfaces.volumes.docker;

import dev.lockstep.interfaces.volumes.VolumeName;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.Content;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Decodes the JSON requests of the Docker engine and encodes the responses. A failure is returned as one line in
/// the field `Err`, which the engine shows to its user. Thread-safe.
final class EngineCalls extends Handler.Abstract {
    private static final String MEDIA_TYPE = "application/vnd.docker.plugins.v1.2+json";
    private static final int BODY_BYTES_MAX = 64 << 10;

    private final VolumeDriver driver;

    EngineCalls(VolumeDriver driver) {
        this.driver = driver;
    }

    @Override
    public boolean handle(Request request, Response response, Callback callback) throws InterruptedException {
        String call = request.getHttpURI().getPath();
        Map<String, Object> answer;
        try {
            Optional<Map<String, Object>> known = answer(call, body(request));
            response.setStatus(known.isPresent() ? HttpStatus.OK_200 : HttpStatus.NOT_FOUND_404);
            answer = known.orElseGet(() -> error("the volume plug-in does not support the call " + call));
        } catch (IOException | IllegalArgumentException refused) {
            // Docker reads the field `Err` with any status, but Podman reads it only if the status is not 200.
            response.setStatus(HttpStatus.INTERNAL_SERVER_ERROR_500);
            answer = error(String.valueOf(refused.getMessage()));
        }
        response.getHeaders().put(HttpHeader.CONTENT_TYPE, MEDIA_TYPE);
        Content.Sink.write(response, true, JsonMapper.shared().writeValueAsString(answer), callback);
        return true;
    }

    private static JsonNode body(Request request) throws IOException {
        try (InputStream bytes = Content.Source.asInputStream(request)) {
            return JsonMapper.shared().readTree(bytes.readNBytes(BODY_BYTES_MAX));
        } catch (JacksonException wrong) {
            throw new IllegalArgumentException(
                    "the request must be JSON of at most " + BODY_BYTES_MAX + " bytes", wrong);
        }
    }

    /// @return the response; empty if the plug-in does not support the call
    private Optional<Map<String, Object>> answer(String call, JsonNode body) throws IOException, InterruptedException {
        String id = body.path("ID").asString("");
        return Optional.ofNullable(
                switch (call) {
                    case "/Plugin.Activate" -> {
                        driver.activate();
                        yield Map.of("Implements", List.of("VolumeDriver"));
                    }
                    case "/VolumeDriver.Capabilities" -> Map.of("Capabilities", Map.of("Scope", "global"));
                    case "/VolumeDriver.Create" -> {
                        driver.create(name(body), options(body));
                        yield Map.of();
                    }
                    case "/VolumeDriver.Remove" -> {
                        driver.remove(name(body));
                        yield Map.of();
                    }
                    case "/VolumeDriver.Mount" -> mountpoint(driver.mount(name(body), id));
                    case "/VolumeDriver.Unmount" -> {
                        driver.unmount(name(body), id);
                        yield Map.of();
                    }
                    case "/VolumeDriver.Path" -> mountpoint(driver.directory(name(body)));
                    case "/VolumeDriver.Get" -> Map.of("Volume", described(name(body)));
                    case "/VolumeDriver.List" ->
                        Map.of(
                                "Volumes",
                                driver.list().stream()
                                        .map(name -> Map.of("Name", name.text()))
                                        .toList());
                    default -> null;
                });
    }

    private Map<String, String> described(VolumeName name) throws IOException, InterruptedException {
        return Map.of("Name", name.text(), "Mountpoint", driver.directory(name).toString());
    }

    private static VolumeName name(JsonNode body) {
        return VolumeDriver.name(body.path("Name").asString(""));
    }

    private static Map<String, String> options(JsonNode body) {
        Map<String, String> options = new TreeMap<>();
        body.path("Opts").forEachEntry((option, value) -> options.put(option, value.asString("")));
        return options;
    }

    private static Map<String, Object> mountpoint(Path directory) {
        return Map.of("Mountpoint", directory.toString());
    }

    private static Map<String, Object> error(String line) {
        return Map.of("Err", line.replaceAll("\\p{Cntrl}", " "));
    }
}

package dev.lockstep.interfaces.api.request;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.interfaces.api.json.RecordJson;
import dev.lockstep.interfaces.api.json.Responses;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// One API request that has passed authorization, together with its response. Every JSON response is sent through
/// this class, which hides restricted fields from guests (unprivileged local users). Only the thread of the
/// request uses this object.
public final class ApiCall {
    public static final String INDEX = "Lockstep-Index";

    private static final Pattern NUMBER = Pattern.compile("\\d{1,18}");
    private static final long TIMEOUT_MILLIS_MAX = 3_600_000;
    private static final long TIMEOUT_MILLIS_DEFAULT = 30_000;

    private final HttpServletRequest request;
    private final HttpServletResponse response;
    private final Authorizer.Pass pass;
    private final AdmissionControl.Share load;
    private final JsonNode body;

    /// @param body the JSON body of a POST request, or an empty object for other methods
    public ApiCall(
            HttpServletRequest request,
            HttpServletResponse response,
            Authorizer.Pass pass,
            AdmissionControl.Share load,
            JsonNode body) {
        this.request = request;
        this.response = response;
        this.pass = pass;
        this.load = load;
        this.body = body;
    }

    public HttpServletRequest request() {
        return request;
    }

    public HttpServletResponse response() {
        return response;
    }

    public AdmissionControl.Share load() {
        return load;
    }

    // --- the request ---

    public Person person() {
        return pass.person();
    }

    public Clearance clearance() {
        return pass.clearance();
    }

    public boolean isHead() {
        return request.getMethod().equals("HEAD");
    }

    /// Returns the path that follows the resource name in the URL, as in `/v1/files/PATH`.
    public RelativePath path() {
        return PathParameter.of(request);
    }

    public Optional<String> parameter(String name) {
        return Optional.ofNullable(request.getParameter(name));
    }

    public List<String> parameters(String name) {
        String[] values = request.getParameterValues(name);
        return values == null ? List.of() : List.of(values);
    }

    public boolean isSet(String parameter) {
        return Boolean.parseBoolean(request.getParameter(parameter));
    }

    /// Returns a numeric parameter, clamped to the given range, or `usual` if the parameter is missing.
    public long number(String name, long usual, long least, long most) {
        return number(name, request.getParameter(name), usual, least, most);
    }

    public static long number(String name, @Nullable String given, long usual, long least, long most) {
        if (given == null) {
            return usual;
        }
        if (!isNumber(given)) {
            throw new IllegalArgumentException(name + " must be a number from " + least + " to " + most);
        }
        return Math.clamp(Long.parseLong(given), least, most);
    }

    public static boolean isNumber(String text) {
        return NUMBER.matcher(text).matches();
    }

    public static Optional<Revision> revision(HttpServletRequest request) {
        return Optional.ofNullable(request.getParameter("revision")).map(Revision::parse);
    }

    /// Returns the request body as a record.
    ///
    /// @param type one of the records in `RequestBodies`
    public <T extends Record> T body(Class<T> type) {
        return RecordJson.read(body, type);
    }

    /// Checks that a required field of the request body is not empty, and returns its value.
    public static String required(String name, String value) {
        if (value.isEmpty()) {
            throw new IllegalArgumentException("the request body must contain the field '" + name + "'");
        }
        return value;
    }

    public Duration timeout() {
        long millis = body.path("timeoutMillis").asLong(TIMEOUT_MILLIS_DEFAULT);
        return Duration.ofMillis(Math.clamp(millis, 1, TIMEOUT_MILLIS_MAX));
    }

    // --- the response ---

    public void json(Object value) throws IOException {
        json(HttpServletResponse.SC_OK, value);
    }

    public void json(int status, Object value) throws IOException {
        byte[] bytes = serialize(value);
        load.endTurn();
        load.reserve(bytes.length);
        send(response, status, bytes);
    }

    public void line(Object value) throws IOException {
        response.getOutputStream().write(serialize(value));
        response.getOutputStream().write('\n');
    }

    /// Converts a value to JSON, without the fields that the caller may not see.
    public byte[] serialize(Object value) {
        JsonMapper json = JsonMapper.shared();
        Fields shown = pass.shown();
        return json.writeValueAsBytes(shown == null ? value : shown.shown(json.valueToTree(value)));
    }

    public void error(int status, String reason) throws IOException {
        load.endTurn();
        error(response, status, reason);
    }

    public void error(int status, ErrorCode code, String reason) throws IOException {
        load.endTurn();
        send(response, status, JsonMapper.shared().writeValueAsBytes(new Responses.Failure(reason, code.text())));
    }

    public void noQuorum(String reason) throws IOException {
        error(HttpServletResponse.SC_SERVICE_UNAVAILABLE, ErrorCode.NO_QUORUM, reason);
    }

    public static void error(HttpServletResponse response, int status, String reason) throws IOException {
        send(response, status, JsonMapper.shared().writeValueAsBytes(Responses.Failure.of(status, reason)));
    }

    private static void send(HttpServletResponse response, int status, byte[] json) throws IOException {
        response.setStatus(status);
        response.setContentType("application/json;charset=utf-8");
        response.getOutputStream().write(json);
    }

    public void text(int status, String text) throws IOException {
        response.setStatus(status);
        response.setContentType("text/plain;charset=utf-8");
        response.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
    }

    /// Begins a response of unknown length.
    ///
    /// @return false for a `HEAD` request, in which case the response is already complete and has no
    ///     `Content-Length` (RFC 9110, section 8.6)
    public boolean beginStream(String type) throws IOException {
        response.setContentType(type);
        if (isHead()) {
            response.flushBuffer();
        }
        return !isHead();
    }

    @FunctionalInterface
    public interface Action {
        void run() throws IOException, InterruptedException;
    }

    /// Runs the action and sends its result as JSON. If the action fails, responds with 409 and the reason.
    public void report(Polling.Attempt<Record, IOException> action) throws IOException, InterruptedException {
        Record answer;
        try {
            answer = action.run();
        } catch (IOException refused) {
            error(HttpServletResponse.SC_CONFLICT, String.valueOf(refused.getMessage()));
            return;
        }
        json(answer);
    }

    /// Runs an action that may return text for the user, such as a command to run on another server.
    public void act(Polling.Attempt<Optional<String>, IOException> action) throws IOException, InterruptedException {
        report(() -> new Responses.Done(true, null, null, action.run().orElse(null), null));
    }

    /// Runs an action that has no result, and responds that it is done. If the action fails, responds with 409
    /// and the reason.
    public void perform(Action action) throws IOException, InterruptedException {
        act(() -> {
            action.run();
            return Optional.empty();
        });
    }
}

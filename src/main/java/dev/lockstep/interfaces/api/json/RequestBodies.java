package dev.lockstep.interfaces.api.json;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The bodies of POST requests, which commands write and handlers read by [RecordJson]. Handlers validate them, and
/// take `timeoutMillis` from `ApiCall.timeout`. docs/openapi.yaml has the fields.
public final class RequestBodies {
    private RequestBodies() {}

    public record Empty() {}

    public record Timed(long timeoutMillis) {}

    public record Sync(boolean all, boolean up, boolean scan, long timeoutMillis) {}

    public record Gather(boolean scan, long timeoutMillis) {}

    /// @param isContinued whether to wait for the reading that is under way
    /// @param timeoutMillis null for the usual time
    public record Verify(
            boolean deep,
            @JsonProperty("continue") boolean isContinued,
            @Nullable Long timeoutMillis) {}

    /// @param to   a log index, a time, or `deletion`
    /// @param node whose changes are undone; empty for all
    /// @param plan false to make the changes
    /// @param now  of the plan that somebody has agreed to
    public record Revert(
            String to,
            String node,
            boolean keepNew,
            @Nullable Boolean plan,
            @Nullable Long now) {}

    /// @param olderThan a log index or a time; null for all old versions
    /// @param plan      false to erase
    /// @param now       of the plan that somebody has agreed to
    public record Erase(
            @Nullable String olderThan,
            @Nullable Boolean plan,
            @Nullable Long now) {}

    /// @param fileRevision null if the file does not exist
    public record Decide(
            String copy, String copyRevision, @Nullable String fileRevision, String keep) {}

    /// Moves or copies an entry.
    public record Relocate(String to) {}

    /// Removes or replaces a member.
    public record Dismiss(String node, boolean force) {}

    public record Readdress(String node, String address) {}

    public record Lead(String node) {}

    public record UseNumbers(boolean convert) {}

    /// @param failing names of hooks
    public record HookReport(List<String> failing) {}

    /// @param secret empty to let the node make one
    public record Grant(String name, String role, String secret) {}

    public record Revoke(String name) {}

    /// Asks for a link that signs a browser in.
    ///
    /// @param name of the person at that browser; null for the usual one
    public record SignIn(String role, @Nullable String name) {}
}

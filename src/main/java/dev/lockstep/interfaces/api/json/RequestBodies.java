package dev.lockstep.interfaces.api.json;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The bodies of POST requests. The command-line client serializes these records with [RecordJson], and the
/// request handlers parse them with the same class. The handlers validate the values, and get `timeoutMillis`
/// from `ApiCall.timeout`. The fields are documented in docs/openapi.yaml.
public final class RequestBodies {
    private RequestBodies() {}

    public record Empty() {}

    public record Timed(long timeoutMillis) {}

    public record Sync(boolean all, boolean up, boolean scan, long timeoutMillis) {}

    public record Gather(boolean scan, long timeoutMillis) {}

    /// Requests a verification of the folders.
    ///
    /// @param isContinued true to wait for the deep verification that is already running, instead of starting a
    ///     new verification
    /// @param timeoutMillis the timeout, or null for the default timeout
    public record Verify(
            boolean deep,
            @JsonProperty("continue") boolean isContinued,
            @Nullable Long timeoutMillis) {}

    /// Requests a rewind, or a preview (plan) of the rewind.
    ///
    /// @param to the target: a log index, a time, or `deletion`
    /// @param node the node whose changes are reverted, or empty to revert the changes of all nodes
    /// @param plan false to perform the rewind; true or null to get only the preview
    /// @param now the log index at which the confirmed preview was made, copied from the preview's field `now`
    public record Revert(
            String to,
            String node,
            boolean keepNew,
            @Nullable Boolean plan,
            @Nullable Long now) {}

    /// Requests the erasure of old versions, or a preview (plan) of the erasure.
    ///
    /// @param olderThan a log index or a time, or null to erase all old versions
    /// @param plan false to perform the erasure; true or null to get only the preview
    /// @param now the log index at which the confirmed preview was made, copied from the preview's field `now`
    public record Erase(
            @Nullable String olderThan,
            @Nullable Boolean plan,
            @Nullable Long now) {}

    /// Resolves a conflict.
    ///
    /// @param fileRevision the revision of the original file, or null if that file does not exist
    public record Decide(
            String copy, String copyRevision, @Nullable String fileRevision, String keep) {}

    /// Acquires, renews or releases a lock.
    ///
    /// @param action `acquire`, `renew`, `record`, `release` or `abandon`
    /// @param id the secret that the holder has chosen for this acquisition
    /// @param perMillis for `acquire`: the period of a job that runs only once per period, or 0
    /// @param coveredIndex for `record`: the log index up to which the job has handled all changes, or 0
    public record Lock(
            String action, String id, boolean takeover, long perMillis, long coveredIndex, long timeoutMillis) {}

    /// Moves or copies an entry.
    public record Relocate(String to) {}

    /// Removes or replaces a member.
    public record Dismiss(String node, boolean force) {}

    public record Readdress(String node, String address) {}

    /// Transfers the vote of the member `node` to the member `to`.
    public record TransferVote(String node, String to) {}

    public record PrepareLoss(String node) {}

    public record Lead(String node) {}

    public record UseNumbers(boolean convert) {}

    /// Reports the state of the hooks.
    ///
    /// @param failing the names of the hooks that are failing
    public record HookReport(List<String> failing) {}

    /// Creates a credential.
    ///
    /// @param secret the secret to use, or empty to let the node generate a secret
    public record Grant(String name, String role, String secret) {}

    /// Creates a credential that all servers accept.
    ///
    /// @param secret the secret to use, or empty to let the node generate a secret
    /// @param path the directory to which the credential is confined, or null if it is not confined
    public record ClusterGrant(
            String name,
            String role,
            String secret,
            @Nullable String path) {}

    public record Revoke(String name) {}

    /// Requests a sign-in link for a browser.
    ///
    /// @param name the name of the person who will use the link, or null for the default name
    public record SignIn(String role, @Nullable String name) {}
}

package dev.lockstep.interfaces.api.json;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.Erasure;
import dev.lockstep.cluster.members.survey.LinkMeasurement;
import dev.lockstep.history.edit.Conflict;
import dev.lockstep.history.query.ChosenImage;
import dev.lockstep.history.query.NameSearch;
import dev.lockstep.history.verify.PathProblem;
import dev.lockstep.interfaces.node.status.EditTrace;
import dev.lockstep.interfaces.node.status.PathReport;
import dev.lockstep.interfaces.node.status.StateUse;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The bodies of API responses. The request handlers send these records, and the command-line client parses them
/// with [RecordJson]. Some other response records are defined in the package that produces their data. The fields
/// are documented in docs/openapi.yaml.
public final class Responses {
    /// The request header in which a mirror sends a random id, so that servers can count their mirrors.
    public static final String MIRROR_HEADER = "Lockstep-Mirror";

    /// The response header that tells a mirror who can use the requested directory on the server.
    public static final String MODE_HEADER = "Lockstep-Mode";

    /// The response header that identifies the cluster. A log index is meaningful only within one cluster.
    public static final String CLUSTER_HEADER = "Lockstep-Cluster";

    private Responses() {}

    /// The body of every error response.
    ///
    /// @param code the stable name of the error
    public record Failure(String error, String code) {
        /// Describes an error that has no more specific code than that of its HTTP status.
        public static Failure of(int status, String reason) {
            String code = switch (status) {
                case 401 -> "unauthenticated";
                case 403 -> "forbidden";
                case 404 -> "not-found";
                case 405 -> "method-not-allowed";
                case 409 -> "refused";
                case 410 -> "gone";
                case 412 -> "precondition-failed";
                case 413, 414, 431 -> "too-large";
                case 503 -> "unavailable";
                case 504 -> "timeout";
                case 507 -> "no-space";
                default -> status < 500 ? "bad-request" : "internal";
            };
            return new Failure(reason, code);
        }
    }

    /// Reports that an action was performed.
    ///
    /// @param changed false if the action had already been performed earlier, or null if the route does not
    ///     report this
    /// @param command a result to show to the user, such as a command to run on another server
    /// @param givenUp descriptions of the data that is lost because the caller forced the removal of a member
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record Done(
            boolean done,
            @Nullable Boolean changed,
            @Nullable String advice,
            @Nullable String command,
            @Nullable List<String> givenUp) {}

    /// Confirms that the cluster replicates file owners as numeric ids.
    ///
    /// @param converted the number of existing entries whose owners were converted to numeric ids, or null if no
    ///     conversion was requested
    /// @param left the number of existing entries that were not converted, or null if no conversion was requested
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record NumbersUsed(
            boolean done,
            boolean changed,
            @Nullable Long converted,
            @Nullable Long left) {}

    /// The result of releasing a lock, or of recording a run.
    ///
    /// @param unsettled the reasons why files are not committed yet, in which case the lock is still held
    public record Released(boolean done, List<String> unsettled) {}

    /// Reports how the cluster identifies the owners of files.
    ///
    /// @param owners either `names` or `numbers`
    public record OwnerKind(String owners) {}

    /// Reports that the renewal of the node's key has begun.
    ///
    /// @param store the new identity (store id) that the node gets with its new key
    public record Renewal(String store) {}

    public record Credentials(List<Granted> access) {}

    /// @param allServers true if all servers accept the credential, and otherwise null
    /// @param path the directory to which the credential is confined; null if it is not confined
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record Granted(
            String name,
            String role,
            @Nullable Boolean allServers,
            @Nullable String path) {}

    /// A new credential that all servers accept.
    ///
    /// @param servers the servers that respond and have HTTPS
    public record SharedSecret(String secret, List<HttpsServer> servers) {}

    /// @param fingerprint the SHA-256 hash of the server's certificate, in hexadecimal
    /// @param namedUrl the URL with a name from the certificate, unless it is self-signed
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record HttpsServer(
            String url, String fingerprint, @Nullable String namedUrl) {}

    /// The mirrors that use one node.
    ///
    /// @param behind the number of mirrors that are fetching or applying changes
    /// @param lagMillis the longest time for which one of them has been behind
    public record MirrorCount(int served, int limit, int behind, long lagMillis) {}

    /// The part of `/v1/status` that is about mirrors.
    public record MirrorStatus(MirrorCount mirrors) {}

    public record Roster(List<ListedMember> members, boolean hasJoined) {}

    public record ListedMember(
            String node,
            String store,
            String address,
            boolean votes,
            boolean witness,
            boolean reader,
            @Nullable String version,
            @Nullable String commit) {}

    public record StateParts(List<StateUse> parts) {}

    public record Trials(List<LinkMeasurement> lines) {}

    public record Stages(List<EditTrace.TracedStage> stages) {}

    public record OnServers(String path, List<PathReport.OnServer> servers) {}

    public record Copies(List<Conflict> conflicts) {}

    /// The results of a search.
    ///
    /// @param index the log index at which the results were read
    public record Hits(long index, List<NameSearch.Found> found) {}

    /// Reports that an erasure was committed.
    ///
    /// @param index the log index of the erasure
    public record ErasureOrder(long index) {}

    public record Restoration(String path, String revision, String restored) {}

    /// The range of log indexes whose changes this node can report.
    ///
    /// @param index the last log index
    /// @param first the first log index whose changes are known
    public record KnownRange(long index, long first) {}

    /// One page of the change feed.
    ///
    /// @param index the log index up to which all changes are included
    public record ChangePage(long index, List<ChangeLine> changes) {}

    /// One page of the journal, with the newest change first.
    ///
    /// @param index the last log index whose changes this node can report
    /// @param first the first log index in the journal
    public record JournalPage(long index, long first, List<ChangeLine> changes) {}

    /// One change in the change feed or in the journal.
    ///
    /// @param what `created`, `edited`, `moved`, `attributes`, `conflict`, `deleted` or `forgotten`
    /// @param from the previous path if the entry was moved
    /// @param type `file`, `symlink` or `directory`
    /// @param size the size in bytes if the entry is a file
    /// @param digest the digest of the file's content, or null if the caller may not read the file
    /// @param who the API user, or the owner of a file that was written directly in a folder. Null if the user is
    ///     unknown.
    /// @param time the time of the change, by the clock of the node that proposed it
    /// @param placed whether the responding node has written the change to its folder. Always null in journal
    ///     responses.
    /// @param id identifies the entry across renames
    /// @param changed the revision that last changed the entry's content, attributes or path
    public record ChangeLine(
            long index,
            String what,
            String path,
            @Nullable String from,
            String type,
            @Nullable Long size,
            @Nullable String digest,
            String mode,
            String revision,
            String node,
            @Nullable String who,
            @Nullable String time,
            @Nullable Boolean placed,
            @Nullable String target,
            @Nullable String modified,
            @Nullable String owner,
            @Nullable String group,
            @Nullable Long id,
            @Nullable String changed,
            boolean rewind) {
        public static final String ERASED = "erased";

        /// Converts an erasure of old file versions into a change for the journal. The change refers to the
        /// whole folder, because an erasure does not record its path.
        public static ChangeLine of(long logIndex, Erasure erasure) {
            return new ChangeLine(
                    logIndex,
                    ERASED,
                    "",
                    null,
                    "directory",
                    null,
                    null,
                    "0000",
                    new Revision(logIndex, 0).toString(),
                    erasure.by().node().value(),
                    erasure.person().isEmpty() ? null : erasure.person(),
                    Instant.ofEpochMilli(erasure.by().clockMillis()).toString(),
                    null,
                    null,
                    null,
                    null,
                    null,
                    null,
                    null,
                    false);
        }

        public ChangeLine ofJournal() {
            return new ChangeLine(
                    index, what, path, from, type, size, digest, mode, revision, node, who, time, null, target,
                    modified, owner, group, id, changed, rewind);
        }
    }

    /// The preview of a rewind. It counts the files that would be restored (`back`), reverted (`older`), moved
    /// back (`moved`) or deleted (`gone`). It also counts the files that cannot be restored (`lost`), and the
    /// files that are kept because another node changed them later (`disputed`).
    ///
    /// @param last the last change up to the log index `at`, which is the target of the rewind
    /// @param directories the number of directories in each of the categories above, keyed by names such as
    ///     `back`
    /// @param some a few example paths for each category
    public record Preview(
            long at,
            long now,
            @Nullable ChangeLine last,
            int back,
            int older,
            int moved,
            int gone,
            int lost,
            int disputed,
            Map<String, Integer> directories,
            Map<String, List<String>> some,
            List<ChosenImage> olderImages) {}

    /// One line of the progress report that is streamed during a rewind.
    ///
    /// @param undo the log index just before the rewind. Only the last line of a completed rewind has `undo` and
    ///     `left`.
    /// @param error the reason for the interruption. Only the last line of an interrupted rewind has this field.
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record Rewound(
            int done,
            int of,
            @Nullable List<PathProblem> left,
            @Nullable Long undo,
            @Nullable List<ChosenImage> olderImages,
            @Nullable String error) {}
}

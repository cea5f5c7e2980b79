package dev.lockstep.interfaces.api.json;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.Erasure;
import dev.lockstep.cluster.members.survey.LineTrial;
import dev.lockstep.history.edit.Conflict;
import dev.lockstep.history.query.NameSearch;
import dev.lockstep.history.verify.PathProblem;
import dev.lockstep.interfaces.node.status.EditTrace;
import dev.lockstep.interfaces.node.status.PathReport;
import dev.lockstep.interfaces.node.status.StateUse;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The answers that handlers send and commands read by [RecordJson], apart from those that are records of the package
/// which has the facts. docs/openapi.yaml has the fields.
public final class Responses {
    private Responses() {}

    /// The body of every error.
    public record Failure(String error) {}

    /// An action was carried out.
    ///
    /// @param changed false if it had been carried out before; null if the route does not say
    /// @param command the result for people, such as a command to run on another server
    /// @param givenUp losses that the caller has accepted
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record Done(
            boolean done,
            @Nullable Boolean changed,
            @Nullable String advice,
            @Nullable String command,
            @Nullable List<String> givenUp) {}

    /// @param converted null without a conversion, as `left`
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record NumbersUsed(
            boolean done,
            boolean changed,
            @Nullable Long converted,
            @Nullable Long left) {}

    /// @param owners `names` or `numbers`
    public record OwnerKind(String owners) {}

    /// @param store id of the node with its new key
    public record Renewal(String store) {}

    public record Credentials(List<Granted> access) {}

    public record Granted(String name, String role) {}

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

    public record Trials(List<LineTrial> lines) {}

    public record Stages(List<EditTrace.TracedStage> stages) {}

    public record OnServers(String path, List<PathReport.OnServer> servers) {}

    public record Copies(List<Conflict> conflicts) {}

    /// @param index the log index at which it was read
    public record Hits(long index, List<NameSearch.Found> found) {}

    /// @param index the log index of the order
    public record ErasureOrder(long index) {}

    public record Restoration(String path, String revision, String restored) {}

    /// @param index the last log index
    /// @param first the first log index whose changes are known
    public record KnownRange(long index, long first) {}

    /// @param index log index up to which all changes are included
    public record ChangePage(long index, List<ChangeLine> changes) {}

    /// A [KnownRange] with changes, newest first.
    public record JournalPage(long index, long first, List<ChangeLine> changes) {}

    /// A change.
    ///
    /// @param what   `created`, `edited`, `moved`, `attributes`, `conflict`, `deleted` or `forgotten`
    /// @param from   previous path of a moved entry
    /// @param type   `file`, `symlink` or `directory`
    /// @param size   of a file, in bytes
    /// @param digest of a file's content; null if the caller may not read the file
    /// @param who    the user of the API, or the owner of a file that was written in a folder; null if unknown
    /// @param time   by the clock of the node that proposed the change
    /// @param placed whether the answering node has placed the change in its folder; null in the journal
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
            @Nullable Boolean placed) {
        public static final String ERASED = "erased";

        /// The line of the journal for an erasure. It concerns the whole folder, because its path is not recorded.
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
                    null);
        }

        public ChangeLine ofJournal() {
            return new ChangeLine(index, what, path, from, type, size, digest, mode, revision, node, who, time, null);
        }
    }

    /// The plan of a rewind, with the number of files of each fate. The keys of the maps are the names of these
    /// numbers.
    ///
    /// @param last the last change up to `at`
    /// @param some the first paths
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
            Map<String, List<String>> some) {}

    /// One line of the answer to a rewind that is being made.
    ///
    /// @param undo  the log index before it; only in the last line of a complete rewind, as `left`
    /// @param error only in the last line of an interrupted one
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record Rewound(
            int done,
            int of,
            @Nullable List<PathProblem> left,
            @Nullable Long undo,
            @Nullable String error) {}
}

package dev.lockstep.base.model;

import java.util.List;

/// Changes that are proposed to the cluster as one log entry. The changes are applied in order, and each change
/// succeeds or fails separately.
///
/// @param changes between 1 and [#CHANGES_MAX] changes
/// @param contents the contents of the small files in the changes, without duplicates
/// @param clockMillis the proposer's clock in milliseconds since 1970, or 0 if unknown; used for display only
/// @param person the user who requested the changes through the API, or empty; used for display only
/// @param opensSession whether this proposal starts a new session of the proposing node; other members may later
///     revoke that session
public record Proposal(
        OperationId operation,
        List<Change> changes,
        List<Bytes> contents,
        long clockMillis,
        String person,
        boolean opensSession) {
    public static final int CHANGES_MAX = 1024;

    /// The maximum before log format 8. From then on, only deletions and changes of attributes exceed it.
    public static final int USUAL_CHANGES_MAX = 256;
    /// The maximum number of changes that are guaranteed to stay together in one proposal. Fewer changes fit if the
    /// paths are very long.
    public static final int GROUP_MAX = 64;
    /// The maximum length of the user name in [#person]. A longer name is replaced by an empty string.
    public static final int PERSON_LENGTH_MAX = 255;

    /// The suffix of [#person] in the proposals of a rewind. No user name contains a slash.
    public static final String REWIND = "/rewind";

    public Proposal(OperationId operation, List<Change> changes, List<Bytes> contents) {
        this(operation, changes, contents, 0, "");
    }

    public Proposal(
            OperationId operation, List<Change> changes, List<Bytes> contents, long clockMillis, String person) {
        this(operation, changes, contents, clockMillis, person, false);
    }

    /// Returns the proposal with which a node opens a new session, for example after a restart. Sessions are
    /// numbered. The catalog accepts this proposal only once per session number. From then on, the catalog
    /// rejects proposals from the node's earlier sessions.
    public static Proposal opening(NodeId node, long incarnation, long clockMillis) {
        return new Proposal(
                new OperationId(node, incarnation, 1), List.of(Change.nothing()), List.of(), clockMillis, "", true);
    }

    /// Returns a proposal that ends the current session of another node (fencing). The proposal carries the
    /// number `incarnation + 1`. Once it is committed, the catalog rejects that node's proposals with the number
    /// `incarnation`.
    public static Proposal revoking(NodeId node, long incarnation) {
        return new Proposal(new OperationId(node, incarnation + 1, 1), List.of(Change.nothing()), List.of());
    }

    public Proposal {
        person = person.length() > PERSON_LENGTH_MAX ? "" : person;
        changes = List.copyOf(changes);
        contents = List.copyOf(contents);
        if (changes.isEmpty() || changes.size() > CHANGES_MAX) {
            throw new IllegalArgumentException("invalid number of changes in a proposal: " + changes.size());
        }
    }
}

package dev.lockstep.base.model;

import java.util.List;

/// Changes proposed to the cluster as one entry of the log. Each change has its own base and its own outcome, in
/// order.
///
/// @param changes 1 to [#CHANGES_MAX]
/// @param contents of small files in the changes, each content once
/// @param clockMillis the proposer's clock, milliseconds since 1970, or 0; displayed, never used for a decision
/// @param person who asked for the changes through the API, or empty; displayed, never used for a decision
/// @param opensSession whether it is the first one of a session that other members may revoke
public record Proposal(
        OperationId operation,
        List<Change> changes,
        List<Bytes> contents,
        long clockMillis,
        String person,
        boolean opensSession) {
    public static final int CHANGES_MAX = 256;
    /// So many changes fit into one proposal whichever builds the members run, unless their paths are very long.
    public static final int GROUP_MAX = 64;
    /// A longer name of a person counts as unknown.
    public static final int PERSON_LENGTH_MAX = 255;

    public Proposal(OperationId operation, List<Change> changes, List<Bytes> contents) {
        this(operation, changes, contents, 0, "");
    }

    public Proposal(
            OperationId operation, List<Change> changes, List<Bytes> contents, long clockMillis, String person) {
        this(operation, changes, contents, clockMillis, person, false);
    }

    /// Asks the log for a session. The catalog grants each number once, and refuses proposals of lower ones from then
    /// on.
    public static Proposal opening(NodeId node, long incarnation, long clockMillis) {
        return new Proposal(
                new OperationId(node, incarnation, 1), List.of(Change.nothing()), List.of(), clockMillis, "", true);
    }

    /// Ends a session of another node, by taking the next number.
    public static Proposal revoking(NodeId node, long incarnation) {
        return new Proposal(new OperationId(node, incarnation + 1, 1), List.of(Change.nothing()), List.of());
    }

    public Proposal {
        person = person.length() > PERSON_LENGTH_MAX ? "" : person;
        changes = List.copyOf(changes);
        contents = List.copyOf(contents);
        if (changes.isEmpty() || changes.size() > CHANGES_MAX) {
            throw new IllegalArgumentException("a proposal of " + changes.size() + " changes");
        }
    }

    /// See [Change#withoutMarks].
    public Proposal withoutMarks() {
        return new Proposal(
                operation,
                changes.stream().map(Change::withoutMarks).toList(),
                contents,
                clockMillis,
                person,
                opensSession);
    }
}

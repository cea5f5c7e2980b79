package dev.lockstep.base.model;

/// The unique id of a proposal. The id ensures that a proposal takes effect only once, even if the node sends it
/// several times.
///
/// @param node the proposing node
/// @param incarnation the number of that node's session, `>= 1`; every start of the node begins a new session
/// @param sequence the number of the proposal within the session, `>= 1`
public record OperationId(NodeId node, long incarnation, long sequence) {
    public OperationId {
        if (incarnation < 1 || sequence < 1) {
            throw new IllegalArgumentException("invalid operation id: " + incarnation + "/" + sequence);
        }
    }
}

package dev.lockstep.base.model;

/// Identifies a proposal, so that it takes effect only once even if it is proposed several times.
///
/// @param node the proposing node
/// @param incarnation the number of that node's session, `>= 1`
/// @param sequence the number of the proposal within the session, `>= 1`
public record OperationId(NodeId node, long incarnation, long sequence) {
    public OperationId {
        if (incarnation < 1 || sequence < 1) {
            throw new IllegalArgumentException("invalid operation id: " + incarnation + "/" + sequence);
        }
    }
}
